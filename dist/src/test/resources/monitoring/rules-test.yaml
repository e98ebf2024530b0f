# promtool's tests of the chart's rules; AlertRulesTest runs them. One sample a minute.
rule_files: [../../../../../charts/kurve/monitoring/rules.yaml]
evaluation_interval: 1m
tests:
  - name: a short election is no alert, a long one is, and another cluster does not hide it
    interval: 1m
    input_series:
      - {series: 'kurve_mds_leader{kurve_cluster="a", instance="0"}', values: 1 0 0 0 0 0 0 0}
      - {series: 'kurve_mds_leader{kurve_cluster="a", instance="1"}', values: 0 0 1 1 0 0 0 1}
      - {series: 'kurve_mds_leader{kurve_cluster="b"}', values: 1+0x7}
    alert_rule_test:
      - {alertname: KurveNoMdsLeader, eval_time: 1m, exp_alerts: []}
      - {alertname: KurveNoMdsLeader, eval_time: 2m, exp_alerts: []}
      - alertname: KurveNoMdsLeader
        eval_time: 5m
        exp_alerts: &KurveNoMdsLeader
          - exp_labels: {severity: critical, kurve_cluster: a}
            exp_annotations:
              summary: No MDS leads.
              description: Cluster a cannot create, attach or repair volumes, and its health is unknown.
              runbook_url: docs/RUNBOOK.md#kurvenomdsleader
      - {alertname: KurveNoMdsLeader, eval_time: 7m, exp_alerts: []}

  - name: a cluster without any MDS pod has no leader
    interval: 1m
    input_series:
      - {series: 'up{kurve_cluster="a", kurve_role="chunkserver"}', values: 1+0x5}
    alert_rule_test:
      - {alertname: KurveNoMdsLeader, eval_time: 1m, exp_alerts: *KurveNoMdsLeader}

  - name: an MDS of the first release leads while it accepts heartbeats
    interval: 1m
    input_series:
      - {series: 'up{kurve_cluster="a", job="kurve", instance="0"}', values: 1+0x4 0+0x3}
      - {series: 'kurve_mds_requests_total{kurve_cluster="a", job="kurve", instance="0", operation="heartbeat", result="ok"}', values: 0+180x4 stale}
    alert_rule_test:
      - {alertname: KurveNoMdsLeader, eval_time: 4m, exp_alerts: []}
      - {alertname: KurveNoMdsLeader, eval_time: 6m, exp_alerts: *KurveNoMdsLeader}

  - name: a stall names its reasons, and clears
    interval: 1m
    input_series:
      - {series: 'kurve_cluster_health{kurve_cluster="a"}', values: 0 2 2 0}
      - {series: 'kurve_cluster_reasons{kurve_cluster="a", code="DISK_OFFLINE"}', values: 0 2 2 0}
      - {series: 'kurve_cluster_reasons{kurve_cluster="a", code="COPYSET_NO_QUORUM"}', values: 0 1 1 0}
      - {series: 'kurve_cluster_reasons{kurve_cluster="a", code="DISK_FULL"}', values: 0 0 0 0}
    alert_rule_test:
      - {alertname: KurveClusterStalled, eval_time: 1m, exp_alerts: []}
      - alertname: KurveClusterStalled
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, kurve_cluster: a}
            exp_annotations:
              summary: Some I/O or some operations wait.
              description: "Cluster a is stalled: COPYSET_NO_QUORUM DISK_OFFLINE."
              runbook_url: docs/RUNBOOK.md#kurveclusterstalled
      - {alertname: KurveClusterStalled, eval_time: 3m, exp_alerts: []}

  - name: alerts outlast a time without a leader, and clear when the next leader says so
    interval: 1m
    input_series:
      - {series: 'up{kurve_cluster="a"}', values: 1+0x22}
      - {series: 'kurve_mds_leader{kurve_cluster="a", instance="0"}', values: 1+0x5 stale}
      - {series: 'kurve_cluster_health{kurve_cluster="a", instance="0"}', values: 1+0x5 stale}
      - {series: 'kurve_cluster_reasons{kurve_cluster="a", instance="0", code="DISK_OFFLINE"}', values: 1+0x5 stale}
      - {series: 'kurve_disk_info{kurve_cluster="a", instance="0", id="1", disk="sdb", server="node1", pool="default", state="offline"}', values: 1+0x5 stale}
      - {series: 'kurve_pool_capacity_bytes{kurve_cluster="a", instance="0", pool="default"}', values: 100+0x5 stale}
      - {series: 'kurve_pool_reserved_bytes{kurve_cluster="a", instance="0", pool="default"}', values: 80+0x5 stale}
      - {series: 'kurve_mds_leader{kurve_cluster="a", instance="1"}', values: 0+0x19 1 1}
      - {series: 'kurve_cluster_health{kurve_cluster="a", instance="1"}', values: _x20 1 0}
      - {series: 'kurve_disk_info{kurve_cluster="a", instance="1", id="1", disk="sdb", server="node1", pool="default", state="unstable"}', values: _x20 1 stale}
      - {series: 'kurve_disk_info{kurve_cluster="a", instance="1", id="1", disk="sdb", server="node1", pool="default", state="online"}', values: _x21 1}
    alert_rule_test:
      - {alertname: KurveDiskDown, eval_time: 1m, exp_alerts: []}
      - alertname: KurveDiskDown
        eval_time: 2m
        exp_alerts: &KurveDiskDown
          - exp_labels: {severity: warning, kurve_cluster: a, id: "1", disk: sdb, server: node1, pool: default}
            exp_annotations:
              summary: A disk is down.
              description: Disk sdb on node1 does not serve its replicas.
              runbook_url: docs/RUNBOOK.md#kurvediskdown
      - {alertname: KurveClusterDegraded, eval_time: 4m, exp_alerts: []}
      - alertname: KurveClusterDegraded
        eval_time: 5m
        exp_alerts: &KurveClusterDegraded
          - exp_labels: {severity: warning, kurve_cluster: a}
            exp_annotations:
              summary: The cluster needs attention.
              description: "Cluster a is not healthy: DISK_OFFLINE."
              runbook_url: docs/RUNBOOK.md#kurveclusterdegraded
      - {alertname: KurveClusterStalled, eval_time: 5m, exp_alerts: []}
      - {alertname: KurveDiskFailed, eval_time: 5m, exp_alerts: []}
      - {alertname: KurveNoMdsLeader, eval_time: 19m, exp_alerts: *KurveNoMdsLeader}
      - {alertname: KurveClusterDegraded, eval_time: 19m, exp_alerts: *KurveClusterDegraded}
      - {alertname: KurveDiskDown, eval_time: 19m, exp_alerts: *KurveDiskDown}
      - alertname: KurvePoolFilling
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: warning, kurve_cluster: a, pool: default}
            exp_annotations:
              summary: A pool is filling up.
              description: 80% of pool default is reserved.
              runbook_url: docs/RUNBOOK.md#kurvepoolfilling
      - {alertname: KurveDiskDown, eval_time: 20m, exp_alerts: *KurveDiskDown}
      - {alertname: KurveDiskDown, eval_time: 21m, exp_alerts: []}
      - {alertname: KurveClusterDegraded, eval_time: 21m, exp_alerts: []}

  - name: a disk stays down while the metadata is being recovered
    interval: 1m
    input_series:
      - {series: 'kurve_mds_leader{kurve_cluster="a"}', values: 1+0x12}
      - {series: 'kurve_cluster_reasons{kurve_cluster="a", code="METASTORE_RECOVERING"}', values: 0+0x3 1+0x7 0}
      - {series: 'kurve_disk_info{kurve_cluster="a", id="1", disk="sdb", server="node1", pool="default", state="offline"}', values: 1+0x3 stale}
    alert_rule_test:
      - {alertname: KurveDiskDown, eval_time: 11m, exp_alerts: *KurveDiskDown}
      - {alertname: KurveDiskDown, eval_time: 12m, exp_alerts: []}

  - name: the alerts of a deleted cluster end
    interval: 1m
    input_series:
      - {series: 'up{kurve_cluster="a"}', values: 1+0x9 stale}
      - {series: 'kurve_mds_leader{kurve_cluster="a"}', values: 1+0x5 stale}
      - {series: 'kurve_cluster_health{kurve_cluster="a"}', values: 1+0x5 stale}
      - {series: 'kurve_cluster_reasons{kurve_cluster="a", code="DISK_OFFLINE"}', values: 1+0x5 stale}
    alert_rule_test:
      - {alertname: KurveClusterDegraded, eval_time: 9m, exp_alerts: *KurveClusterDegraded}
      - {alertname: KurveClusterDegraded, eval_time: 10m, exp_alerts: []}
      - {alertname: KurveNoMdsLeader, eval_time: 10m, exp_alerts: []}

  - name: a failed disk fires at once
    interval: 1m
    input_series:
      - {series: 'kurve_disk_info{kurve_cluster="a", id="1", disk="sdb", server="node1", pool="default", state="failed"}', values: _ 1+0x3 stale}
    alert_rule_test:
      - {alertname: KurveDiskFailed, eval_time: 0m, exp_alerts: []}
      - alertname: KurveDiskFailed
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, kurve_cluster: a, id: "1", disk: sdb, server: node1, pool: default}
            exp_annotations:
              summary: A disk has failed.
              description: Disk sdb on node1 has had I/O errors.
              runbook_url: docs/RUNBOOK.md#kurvediskfailed
      - {alertname: KurveDiskDown, eval_time: 4m, exp_alerts: []}
      - {alertname: KurveDiskFailed, eval_time: 5m, exp_alerts: []}

  - name: a pool fills, and one without disks does not
    interval: 1m
    input_series:
      - {series: 'kurve_pool_capacity_bytes{kurve_cluster="a", pool="hdd"}', values: 100+0x30}
      - {series: 'kurve_pool_reserved_bytes{kurve_cluster="a", pool="hdd"}', values: 74+0x9 75+0x9 96+0x4 10}
      - {series: 'kurve_pool_available_bytes{kurve_cluster="a", pool="hdd"}', values: 10 5+0x23 50}
      - {series: 'kurve_pool_capacity_bytes{kurve_cluster="a", pool="new"}', values: 0+0x30}
      - {series: 'kurve_pool_reserved_bytes{kurve_cluster="a", pool="new"}', values: 1+0x30}
      - {series: 'kurve_pool_available_bytes{kurve_cluster="a", pool="new"}', values: 0+0x30}
    alert_rule_test:
      - {alertname: KurvePoolFilling, eval_time: 9m, exp_alerts: []}
      - alertname: KurvePoolFilling
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, kurve_cluster: a, pool: hdd}
            exp_annotations:
              summary: A pool is filling up.
              description: 75% of pool hdd is reserved.
              runbook_url: docs/RUNBOOK.md#kurvepoolfilling
      - {alertname: KurvePoolAlmostFull, eval_time: 19m, exp_alerts: []}
      - alertname: KurvePoolAlmostFull
        eval_time: 21m
        exp_alerts:
          - exp_labels: {severity: critical, kurve_cluster: a, pool: hdd}
            exp_annotations:
              summary: A pool is almost full.
              description: 96% of pool hdd is reserved.
              runbook_url: docs/RUNBOOK.md#kurvepoolalmostfull
      - {alertname: KurvePoolFullyProvisioned, eval_time: 15m, exp_alerts: []}
      - alertname: KurvePoolFullyProvisioned
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, kurve_cluster: a, pool: hdd}
            exp_annotations:
              summary: A pool will soon refuse new volumes.
              description: New volumes can take only 5% of pool hdd.
              runbook_url: docs/RUNBOOK.md#kurvepoolfullyprovisioned
      - {alertname: KurvePoolFilling, eval_time: 25m, exp_alerts: []}
      - {alertname: KurvePoolAlmostFull, eval_time: 25m, exp_alerts: []}
      - {alertname: KurvePoolFullyProvisioned, eval_time: 25m, exp_alerts: []}

  - name: a short snapshot reserve warns before writes wait
    interval: 1m
    input_series:
      - {series: 'kurve_cluster_reasons{kurve_cluster="a", code="SNAPSHOT_RESERVE_SHORT"}', values: 0 1 1 1 1 0}
      - {series: 'kurve_cluster_reasons{kurve_cluster="a", code="WRITES_WAIT_FOR_SPACE"}', values: 0 0 0 1 1 0}
    alert_rule_test:
      - alertname: KurveSnapshotSpaceLow
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, kurve_cluster: a}
            exp_annotations:
              summary: Space for snapshots is running out.
              description: Writes in cluster a may have to wait if its snapshots keep growing.
              runbook_url: docs/RUNBOOK.md#kurvesnapshotspacelow
      - {alertname: KurveWritesWaitForSpace, eval_time: 3m, exp_alerts: []}
      - alertname: KurveWritesWaitForSpace
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: critical, kurve_cluster: a}
            exp_annotations:
              summary: Writes wait for space.
              description: The status of cluster a names the volumes and the snapshots that hold the space.
              runbook_url: docs/RUNBOOK.md#kurvewriteswaitforspace
      - {alertname: KurveSnapshotSpaceLow, eval_time: 5m, exp_alerts: []}
      - {alertname: KurveWritesWaitForSpace, eval_time: 5m, exp_alerts: []}

  - name: the MDS reports damage that stays
    interval: 1m
    input_series:
      - {series: 'kurve_cluster_reasons{kurve_cluster="a", code="BLOCKS_UNREPAIRED"}', values: 1+0x5 0 0}
      - {series: 'kurve_cluster_reasons{kurve_cluster="a", code="BLOCKS_LOST"}', values: 0+0x5 1 0}
    alert_rule_test:
      - {alertname: KurveBlocksUnrepaired, eval_time: 4m, exp_alerts: []}
      - alertname: KurveBlocksUnrepaired
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, kurve_cluster: a, code: BLOCKS_UNREPAIRED}
            exp_annotations:
              summary: Damage on a disk is not being repaired.
              description: Cluster a reports BLOCKS_UNREPAIRED.
              runbook_url: docs/RUNBOOK.md#kurveblocksunrepaired
      - {alertname: KurveBlocksUnrepaired, eval_time: 6m, exp_alerts: []}
      - {alertname: KurveBlocksLost, eval_time: 5m, exp_alerts: []}
      - alertname: KurveBlocksLost
        eval_time: 6m
        exp_alerts: &KurveBlocksLost
          - exp_labels: {severity: critical, kurve_cluster: a}
            exp_annotations:
              summary: Data is lost.
              description: Cluster a has blocks that are damaged on every replica.
              runbook_url: docs/RUNBOOK.md#kurveblockslost
      - {alertname: KurveBlocksLost, eval_time: 7m, exp_alerts: []}

  - name: a chunkserver reports damage without the MDS, for an hour
    interval: 1m
    input_series:
      - {series: 'kurve_chunkserver_damaged_blocks_total{kurve_cluster="a", disk="sdb", node="node1"}', values: 0 0 3+0x70}
      - {series: 'kurve_chunkserver_lost_blocks_total{kurve_cluster="a", disk="sdb"}', values: 0+0x4 1+0x70}
    alert_rule_test:
      - {alertname: KurveBlocksDamaged, eval_time: 1m, exp_alerts: []}
      - alertname: KurveBlocksDamaged
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, kurve_cluster: a, disk: sdb, node: node1}
            exp_annotations:
              summary: A disk has returned damaged data.
              description: Damaged blocks were found on disk sdb in the last hour.
              runbook_url: docs/RUNBOOK.md#kurveblocksdamaged
      - {alertname: KurveBlocksLost, eval_time: 4m, exp_alerts: []}
      - {alertname: KurveBlocksLost, eval_time: 5m, exp_alerts: *KurveBlocksLost}
      - {alertname: KurveBlocksDamaged, eval_time: 70m, exp_alerts: []}
      - {alertname: KurveBlocksLost, eval_time: 70m, exp_alerts: []}

  - name: etcd loses one member, and then its majority
    interval: 1m
    input_series:
      - {series: 'up{kurve_cluster="a", kurve_role="etcd", pod="0"}', values: 1+0x12}
      - {series: 'etcd_server_has_leader{kurve_cluster="a", kurve_role="etcd", pod="0"}', values: 1+0x7 0 0 1}
      - {series: 'etcd_server_has_leader{kurve_cluster="a", kurve_role="etcd", pod="1"}', values: 1+0x7 stale _ 1}
      - {series: 'etcd_server_has_leader{kurve_cluster="a", kurve_role="etcd", pod="2"}', values: 1 stale _x8 1}
      - {series: 'etcd_server_has_leader{job="kubernetes-own-etcd"}', values: 1+0x12}
    alert_rule_test:
      - {alertname: KurveMetadataStoreDegraded, eval_time: 5m, exp_alerts: []}
      - alertname: KurveMetadataStoreDegraded
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, kurve_cluster: a}
            exp_annotations:
              summary: An etcd member is down.
              description: If cluster a loses another etcd member, no MDS can lead.
              runbook_url: docs/RUNBOOK.md#kurvemetadatastoredegraded
      - {alertname: KurveMetadataStoreDown, eval_time: 8m, exp_alerts: []}
      - alertname: KurveMetadataStoreDown
        eval_time: 9m
        exp_alerts:
          - exp_labels: {severity: critical, kurve_cluster: a}
            exp_annotations:
              summary: etcd has no majority.
              description: No etcd member of cluster a has a leader.
              runbook_url: docs/RUNBOOK.md#kurvemetadatastoredown
      - {alertname: KurveMetadataStoreDown, eval_time: 10m, exp_alerts: []}
      - {alertname: KurveMetadataStoreDegraded, eval_time: 10m, exp_alerts: []}

  - name: a full etcd fires without an MDS
    interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{kurve_cluster="a", kurve_role="etcd"}', values: 79+0x6 80+0x5 10}
      - {series: 'etcd_server_quota_backend_bytes{kurve_cluster="a", kurve_role="etcd"}', values: 100+0x13}
    alert_rule_test:
      - {alertname: KurveMetadataStoreFilling, eval_time: 6m, exp_alerts: []}
      - alertname: KurveMetadataStoreFilling
        eval_time: 12m
        exp_alerts: &KurveMetadataStoreFilling
          - exp_labels: {severity: critical, kurve_cluster: a}
            exp_annotations:
              summary: etcd is running out of space.
              description: When the etcd of cluster a is full, no MDS can lead.
              runbook_url: docs/RUNBOOK.md#kurvemetadatastorefilling
      - {alertname: KurveMetadataStoreFilling, eval_time: 13m, exp_alerts: []}

  - name: the MDS reports a full external etcd
    interval: 1m
    input_series:
      - {series: 'kurve_cluster_reasons{kurve_cluster="a", code="METASTORE_NEAR_QUOTA"}', values: 1+0x5}
    alert_rule_test:
      - {alertname: KurveMetadataStoreFilling, eval_time: 5m, exp_alerts: *KurveMetadataStoreFilling}

  - name: only Kurve's pods count as down
    interval: 1m
    input_series:
      - {series: 'up{kurve_cluster="a", kurve_role="volume-host", pod="host-x", node="node1"}', values: 0+0x5 1}
      - {series: 'up{job="other"}', values: 0+0x6}
    alert_rule_test:
      - {alertname: KurvePodDown, eval_time: 4m, exp_alerts: []}
      - alertname: KurvePodDown
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, kurve_cluster: a, kurve_role: volume-host, pod: host-x, node: node1}
            exp_annotations:
              summary: A server does not answer.
              description: Prometheus cannot scrape the volume-host host-x on node1.
              runbook_url: docs/RUNBOOK.md#kurvepoddown
      - {alertname: KurvePodDown, eval_time: 6m, exp_alerts: []}

  - name: nothing is scraped at first
    interval: 1m
    input_series:
      - {series: 'up{kurve_role="operator", namespace="kurve-system"}', values: _x11 1}
    alert_rule_test:
      - {alertname: KurveMetricsMissing, eval_time: 9m, exp_alerts: []}
      - alertname: KurveMetricsMissing
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: Kurve's alerts lack their metrics.
              description: Prometheus scrapes no Kurve operator.
              runbook_url: docs/RUNBOOK.md#kurvemetricsmissing
      - {alertname: KurveMetricsMissing, eval_time: 11m, exp_alerts: []}

  - name: outside Kubernetes no operator is missed
    interval: 1m
    input_series:
      - {series: 'up{kurve_cluster="a", kurve_role="mds"}', values: 1+0x11}
    alert_rule_test:
      - {alertname: KurveMetricsMissing, eval_time: 11m, exp_alerts: []}

  - name: one disk is slow, one is fast and one is idle
    interval: 1m
    input_series:
      - {series: 'kurve_wal_write_seconds_sum{kurve_cluster="a", pod="slow"}', values: 0+20x12 240+0x9}
      - {series: 'kurve_wal_write_seconds_count{kurve_cluster="a", pod="slow"}', values: 0+100x22}
      - {series: 'kurve_wal_write_seconds_sum{kurve_cluster="a", pod="fast"}', values: 0+1x22}
      - {series: 'kurve_wal_write_seconds_count{kurve_cluster="a", pod="fast"}', values: 0+100x22}
      - {series: 'kurve_wal_write_seconds_sum{kurve_cluster="a", pod="idle"}', values: 9+0x22}
      - {series: 'kurve_wal_write_seconds_count{kurve_cluster="a", pod="idle"}', values: 9+0x22}
    alert_rule_test:
      - {alertname: KurveDiskSlow, eval_time: 10m, exp_alerts: []}
      - alertname: KurveDiskSlow
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, kurve_cluster: a, pod: slow}
            exp_annotations:
              summary: A disk is slow.
              description: A durable write of chunkserver slow takes 200ms on average.
              runbook_url: docs/RUNBOOK.md#kurvediskslow
      - {alertname: KurveDiskSlow, eval_time: 20m, exp_alerts: []}

  - name: hanging I/O fires without an MDS
    interval: 1m
    input_series:
      - {series: 'kurve_client_stalled_calls{kurve_cluster="a", pod="host-x", node="node1"}', values: 0 3 3 0}
    alert_rule_test:
      - {alertname: KurveIoStalled, eval_time: 1m, exp_alerts: []}
      - alertname: KurveIoStalled
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, kurve_cluster: a, pod: host-x, node: node1}
            exp_annotations:
              summary: I/O hangs.
              description: 3 calls of host-x on node1 have no answer.
              runbook_url: docs/RUNBOOK.md#kurveiostalled
      - {alertname: KurveIoStalled, eval_time: 3m, exp_alerts: []}

  - name: a backup is too old for its schedule's limit, across a change of the operator
    interval: 1m
    input_series:
      - {series: 'kurve_backup_age_seconds{kurve_cluster="a", schedule="nightly", claim_namespace="shop", claim="data", pod="first"}', values: 172800+0x9 stale}
      - {series: 'kurve_backup_max_age_seconds{kurve_cluster="a", schedule="nightly", pod="first"}', values: 129600+0x9 stale}
      - {series: 'kurve_backup_age_seconds{kurve_cluster="a", schedule="nightly", claim_namespace="shop", claim="data", pod="second"}', values: _x12 172800+0x3 60}
      - {series: 'kurve_backup_max_age_seconds{kurve_cluster="a", schedule="nightly", pod="second"}', values: _x12 129600+0x4}
      - {series: 'kurve_backup_age_seconds{kurve_cluster="a", schedule="weekly", claim_namespace="shop", claim="data"}', values: 172800+0x16}
      - {series: 'kurve_backup_max_age_seconds{kurve_cluster="a", schedule="weekly"}', values: 691200+0x16}
    alert_rule_test:
      - {alertname: KurveBackupTooOld, eval_time: 14m, exp_alerts: []}
      - alertname: KurveBackupTooOld
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, kurve_cluster: a, schedule: nightly, claim_namespace: shop, claim: data}
            exp_annotations:
              summary: A backup is too old.
              description: Schedule nightly has not backed up claim shop/data for 2d 0h 0m 0s.
              runbook_url: docs/RUNBOOK.md#kurvebackuptooold
      - {alertname: KurveBackupTooOld, eval_time: 16m, exp_alerts: []}

  - name: a standby is too old, or has a time in the future
    interval: 1m
    input_series:
      - {series: 'kurve_standby_age_seconds{kurve_cluster="a", restore="site"}', values: 200 600 600 100 -600 -600}
      - {series: 'kurve_standby_max_age_seconds{kurve_cluster="a", restore="site"}', values: 300+0x5}
    alert_rule_test:
      - {alertname: KurveStandbyTooOld, eval_time: 1m, exp_alerts: []}
      - alertname: KurveStandbyTooOld
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, kurve_cluster: a, restore: site}
            exp_annotations:
              summary: A standby is too far behind.
              description: The data of standby site has an age of 10m 0s.
              runbook_url: docs/RUNBOOK.md#kurvestandbytooold
      - alertname: KurveStandbyTooOld
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, kurve_cluster: a, restore: site}
            exp_annotations:
              summary: A standby is too far behind.
              description: The data of standby site has an age of -10m 0s.
              runbook_url: docs/RUNBOOK.md#kurvestandbytooold
      - {alertname: KurveStandbyTooOld, eval_time: 3m, exp_alerts: []}

  - name: a standby cannot be promoted
    interval: 1m
    input_series:
      - {series: 'kurve_standby_promotable{kurve_cluster="a", restore="site"}', values: 1 0+0x10 1}
    alert_rule_test:
      - {alertname: KurveStandbyNotPromotable, eval_time: 10m, exp_alerts: []}
      - alertname: KurveStandbyNotPromotable
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, kurve_cluster: a, restore: site}
            exp_annotations:
              summary: A standby cannot be promoted.
              description: Something holds up the promotion of standby site.
              runbook_url: docs/RUNBOOK.md#kurvestandbynotpromotable
      - {alertname: KurveStandbyNotPromotable, eval_time: 12m, exp_alerts: []}

  - name: a backup has failed its verification
    interval: 1m
    input_series:
      - {series: 'kurve_backup_verification_failed_claims{kurve_cluster="a", schedule="nightly"}', values: 1+0x1 0}
      - {series: 'kurve_backup_verification_failed_claims{kurve_cluster="a", schedule="weekly"}', values: 0+0x2}
    alert_rule_test:
      - {alertname: KurveBackupVerificationFailed, eval_time: 0m, exp_alerts: []}
      - alertname: KurveBackupVerificationFailed
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, kurve_cluster: a, schedule: nightly}
            exp_annotations:
              summary: A backup has failed its verification.
              description: Schedule nightly could not read back the backups of 1 of its claims.
              runbook_url: docs/RUNBOOK.md#kurvebackupverificationfailed
      - {alertname: KurveBackupVerificationFailed, eval_time: 2m, exp_alerts: []}

  - name: a schedule selects nothing
    interval: 1m
    input_series:
      - {series: 'kurve_schedule_selects_nothing{kurve_cluster="a", schedule="nightly"}', values: 1+0x15 0}
      - {series: 'kurve_schedule_selects_nothing{kurve_cluster="a", schedule="weekly"}', values: 0+0x16}
    alert_rule_test:
      - {alertname: KurveScheduleSelectsNothing, eval_time: 14m, exp_alerts: []}
      - alertname: KurveScheduleSelectsNothing
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, kurve_cluster: a, schedule: nightly}
            exp_annotations:
              summary: A schedule selects nothing.
              description: Schedule nightly selects no claim, or has an invalid namespace pattern.
              runbook_url: docs/RUNBOOK.md#kurvescheduleselectsnothing
      - {alertname: KurveScheduleSelectsNothing, eval_time: 16m, exp_alerts: []}

  - name: a schedule never runs
    interval: 1m
    input_series:
      - {series: 'kurve_backup_metadata_age_seconds{kurve_cluster="a", schedule="nightly"}', values: 172800+0x15}
      - {series: 'kurve_backup_max_age_seconds{kurve_cluster="a", schedule="nightly"}', values: 129600+0x15}
    alert_rule_test:
      - alertname: KurveBackupTooOld
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, kurve_cluster: a, schedule: nightly}
            exp_annotations:
              summary: A backup is too old.
              description: Schedule nightly has not backed up the metadata for 2d 0h 0m 0s.
              runbook_url: docs/RUNBOOK.md#kurvebackuptooold

  - name: slow volumes fire with or without a claim
    interval: 1m
    input_series:
      - {series: 'kurve_blockdev_request_seconds_bucket{kurve_cluster="a", volume="pvc-1", operation="write", le="0.1"}', values: 0+0x12 6000+6000x9}
      - {series: 'kurve_blockdev_request_seconds_bucket{kurve_cluster="a", volume="pvc-1", operation="write", le="1.1"}', values: 0+60x12 6720+6000x9}
      - {series: 'kurve_blockdev_request_seconds_bucket{kurve_cluster="a", volume="pvc-1", operation="write", le="+Inf"}', values: 0+60x12 6720+6000x9}
      - {series: 'kurve_blockdev_request_seconds_count{kurve_cluster="a", volume="pvc-1", operation="write"}', values: 0+60x12 6720+6000x9}
      - {series: 'kurve_blockdev_request_seconds_bucket{kurve_cluster="a", volume="own", operation="write", le="0.1"}', values: 0+0x12 6000+6000x9}
      - {series: 'kurve_blockdev_request_seconds_bucket{kurve_cluster="a", volume="own", operation="write", le="1.1"}', values: 0+60x12 6720+6000x9}
      - {series: 'kurve_blockdev_request_seconds_bucket{kurve_cluster="a", volume="own", operation="write", le="+Inf"}', values: 0+60x12 6720+6000x9}
      - {series: 'kurve_blockdev_request_seconds_count{kurve_cluster="a", volume="own", operation="write"}', values: 0+60x12 6720+6000x9}
      - {series: 'kurve_blockdev_request_seconds_bucket{kurve_cluster="a", volume="fast", operation="write", le="0.1"}', values: 0+60x22}
      - {series: 'kurve_blockdev_request_seconds_bucket{kurve_cluster="a", volume="fast", operation="write", le="1.1"}', values: 0+60x22}
      - {series: 'kurve_blockdev_request_seconds_bucket{kurve_cluster="a", volume="fast", operation="write", le="+Inf"}', values: 0+60x22}
      - {series: 'kurve_blockdev_request_seconds_count{kurve_cluster="a", volume="fast", operation="write"}', values: 0+60x22}
      - {series: 'kurve_volume_claim_info{kurve_cluster="a", volume="pvc-1", claim_namespace="shop", claim="data"}', values: 1+0x22}
    alert_rule_test:
      - {alertname: KurveVolumeSlow, eval_time: 10m, exp_alerts: []}
      - alertname: KurveVolumeSlow
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, kurve_cluster: a, volume: pvc-1, claim_namespace: shop, claim: data}
            exp_annotations:
              summary: A volume is slow.
              description: One in a hundred requests to volume pvc-1 (claim shop/data) takes more than 1.09s.
              runbook_url: docs/RUNBOOK.md#kurvevolumeslow
          - exp_labels: {severity: warning, kurve_cluster: a, volume: own}
            exp_annotations:
              summary: A volume is slow.
              description: One in a hundred requests to volume own takes more than 1.09s.
              runbook_url: docs/RUNBOOK.md#kurvevolumeslow
      - {alertname: KurveVolumeSlow, eval_time: 18m, exp_alerts: []}

  - name: rates have the claim, are summed over nodes, and survive a second claim
    interval: 1m
    input_series:
      - {series: 'kurve_blockdev_request_seconds_count{kurve_cluster="a", volume="pvc-1", operation="read", node="1"}', values: 0+60x10}
      - {series: 'kurve_blockdev_request_seconds_count{kurve_cluster="a", volume="pvc-1", operation="read", node="2"}', values: 0+120x10}
      - {series: 'kurve_blockdev_bytes_total{kurve_cluster="a", volume="pvc-1", operation="read"}', values: 0+6000x10}
      - {series: 'kurve_volume_claim_info{kurve_cluster="a", volume="pvc-1", claim_namespace="shop", claim="data"}', values: 1+0x10}
      - {series: 'kurve_fsclient_io_seconds_count{kurve_cluster="a", volume="files", operation="read"}', values: 0+60x10}
      - {series: 'kurve_fsclient_io_bytes_total{kurve_cluster="a", volume="files", operation="read"}', values: 0+600x10}
      - {series: 'kurve_volume_claim_info{kurve_cluster="a", volume="files", claim_namespace="one", claim="files"}', values: 1+0x10}
      - {series: 'kurve_volume_claim_info{kurve_cluster="a", volume="files", claim_namespace="two", claim="files"}', values: 1+0x10}
    promql_expr_test:
      - expr: sum by (claim, kind) (kurve:volume_requests:rate5m)
        eval_time: 10m
        exp_samples:
          - {labels: '{claim="data", kind="block"}', value: 3}
          - {labels: '{claim="files", kind="shared"}', value: 1}
      - expr: sum by (claim, kind) (kurve:volume_bytes:rate5m)
        eval_time: 10m
        exp_samples:
          - {labels: '{claim="data", kind="block"}', value: 100}
          - {labels: '{claim="files", kind="shared"}', value: 10}

  - name: lost writes fire across a restart, until they are deleted
    interval: 1m
    input_series:
      - {series: 'kurve_fsclient_lost_files{kurve_cluster="a", volume="pvc-2", node="node1"}', values: _ 2 stale 2 stale}
    alert_rule_test:
      - {alertname: KurveWritesLost, eval_time: 0m, exp_alerts: []}
      - alertname: KurveWritesLost
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, kurve_cluster: a, volume: pvc-2, node: node1}
            exp_annotations:
              summary: Written data could not be committed.
              description: Data of file system pvc-2 is kept only in the folder lost/ on node1.
              runbook_url: docs/RUNBOOK.md#kurvewriteslost
      - {alertname: KurveWritesLost, eval_time: 6m, exp_alerts: []}

  - name: an overdue recovery point fires until it is made
    interval: 1m
    input_series:
      - {series: 'kurve_metaserver_overdue_recovery_points{kurve_cluster="a", pod="one"}', values: 0 2 2 2 0}
      - {series: 'kurve_metaserver_overdue_recovery_points{kurve_cluster="a", pod="two"}', values: 0+0x4}
    alert_rule_test:
      - {alertname: KurveRecoveryPointOverdue, eval_time: 1m, exp_alerts: []}
      - alertname: KurveRecoveryPointOverdue
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, kurve_cluster: a}
            exp_annotations:
              summary: A recovery point is overdue.
              description: In cluster a, 2 of the file systems in S3 lack a recent recovery point.
              runbook_url: docs/RUNBOOK.md#kurverecoverypointoverdue
      - {alertname: KurveRecoveryPointOverdue, eval_time: 4m, exp_alerts: []}

  - name: an overdue certificate fires until it is renewed
    interval: 1m
    input_series:
      - {series: 'kurve_tls_certificate_overdue{kurve_cluster="a", pod="one"}', values: 1+0x70 0}
      - {series: 'kurve_tls_certificate_overdue{kurve_cluster="a", pod="two"}', values: 0+0x71}
    alert_rule_test:
      - {alertname: KurveCertificateOverdue, eval_time: 59m, exp_alerts: []}
      - alertname: KurveCertificateOverdue
        eval_time: 61m
        exp_alerts:
          - exp_labels: {severity: critical, kurve_cluster: a}
            exp_annotations:
              summary: TLS certificates have not been renewed.
              description: In cluster a, the certificates of 1 of the servers expire within 21 days. If the CA comes from cert-manager, its Certificate needs a renewBefore of at least 720h.
              runbook_url: docs/RUNBOOK.md#kurvecertificateoverdue
      - {alertname: KurveCertificateOverdue, eval_time: 71m, exp_alerts: []}

  - name: stuck uploads fire, and a busy mount does not
    interval: 1m
    input_series:
      - {series: 'kurve_fsclient_oldest_pending_seconds{kurve_cluster="a", volume="pvc-2", node="node1"}', values: 0+60x7 0}
      - {series: 'kurve_fsclient_oldest_pending_seconds{kurve_cluster="a", volume="pvc-2", node="node2"}', values: 20+0x8}
      - {series: 'kurve_volume_claim_info{kurve_cluster="a", volume="pvc-2", claim_namespace="shop", claim="data"}', values: 1+0x8}
    alert_rule_test:
      - {alertname: KurveUploadsStuck, eval_time: 6m, exp_alerts: []}
      - alertname: KurveUploadsStuck
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, kurve_cluster: a, volume: pvc-2, node: node1, claim_namespace: shop, claim: data}
            exp_annotations:
              summary: Written data exists on only one node.
              description: Data of file system pvc-2 (claim shop/data) has waited on node1 for 7m 0s.
              runbook_url: docs/RUNBOOK.md#kurveuploadsstuck
      - {alertname: KurveUploadsStuck, eval_time: 8m, exp_alerts: []}

# Kurve's recording rules and alerts. Prometheus can load this file as it is; the chart makes it a PrometheusRule.
# The targets need the labels of scrape.yaml.
groups:
  # Only the leading MDS exports the cluster's figures. While there is none, these rules repeat their last values,
  # so that no alert resolves just because nobody reports (ADR 121).
  - name: kurve.cluster
    rules:
      # An MDS of the first release has no kurve_mds_leader. It leads if it accepts heartbeats.
      - record: kurve:mds_missing
        expr: |-
          group by (kurve_cluster) (up{kurve_cluster!=""} or kurve_mds_leader)
          unless on (kurve_cluster) (
            kurve_mds_leader == 1
            or (rate(kurve_mds_requests_total{operation="heartbeat", result="ok"}[2m]) > 0 and on (job, instance) (up == 1 unless kurve_mds_leader))
          )
      - record: kurve:cluster_health
        expr: |-
          max by (kurve_cluster) (kurve_cluster_health)
          or (kurve:cluster_health and on (kurve_cluster) kurve:mds_missing)
      - record: kurve:cluster_reasons
        expr: |-
          max by (kurve_cluster, code) (kurve_cluster_reasons)
          or (kurve:cluster_reasons and on (kurve_cluster) kurve:mds_missing)
      # A leader with outdated metadata exports only the health and its reason.
      - record: kurve:details_missing
        expr: group by (kurve_cluster) (kurve:mds_missing or kurve:cluster_reasons{code=~"METASTORE_BEHIND|METASTORE_RECOVERING"} > 0)
      - record: kurve:disk_not_online
        expr: |-
          group by (kurve_cluster, id, disk, server, pool, state) (kurve_disk_info{state!="online"})
          or (kurve:disk_not_online and on (kurve_cluster) kurve:details_missing)
      - record: kurve:pool_reserved:ratio
        expr: |-
          max by (kurve_cluster, pool) (kurve_pool_reserved_bytes / (kurve_pool_capacity_bytes > 0))
          or (kurve:pool_reserved:ratio and on (kurve_cluster) kurve:details_missing)
      - record: kurve:pool_available:ratio
        expr: |-
          max by (kurve_cluster, pool) (kurve_pool_available_bytes / (kurve_pool_capacity_bytes > 0))
          or (kurve:pool_available:ratio and on (kurve_cluster) kurve:details_missing)

      - alert: KurveNoMdsLeader
        expr: kurve:mds_missing
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No MDS leads.
          description: >-
            Cluster {{ $labels.kurve_cluster }} cannot create, attach or repair volumes, and its health is unknown.
          runbook_url: docs/RUNBOOK.md#kurvenomdsleader
      - alert: KurveClusterStalled
        expr: kurve:cluster_health == 2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Some I/O or some operations wait.
          description: >-
            Cluster {{ $labels.kurve_cluster }} is stalled:
            {{- range query (printf "kurve:cluster_reasons{kurve_cluster=%q} > 0" $labels.kurve_cluster) | sortByLabel "code" }}
            {{ .Labels.code }}{{ end }}.
          runbook_url: docs/RUNBOOK.md#kurveclusterstalled
      - alert: KurveClusterDegraded
        expr: kurve:cluster_health > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The cluster needs attention.
          description: >-
            Cluster {{ $labels.kurve_cluster }} is not healthy:
            {{- range query (printf "kurve:cluster_reasons{kurve_cluster=%q} > 0" $labels.kurve_cluster) | sortByLabel "code" }}
            {{ .Labels.code }}{{ end }}.
          runbook_url: docs/RUNBOOK.md#kurveclusterdegraded
      # Without the state, which starts again at "unstable" under a new leader.
      - alert: KurveDiskDown
        expr: group without (state) (kurve:disk_not_online{state!="failed"})
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: A disk is down.
          description: >-
            Disk {{ $labels.disk }} on {{ $labels.server }} does not serve its replicas.
          runbook_url: docs/RUNBOOK.md#kurvediskdown
      - alert: KurveDiskFailed
        expr: group without (state) (kurve:disk_not_online{state="failed"})
        labels: {severity: critical}
        annotations:
          summary: A disk has failed.
          description: >-
            Disk {{ $labels.disk }} on {{ $labels.server }} has had I/O errors.
          runbook_url: docs/RUNBOOK.md#kurvediskfailed
      - alert: KurvePoolFilling
        expr: kurve:pool_reserved:ratio >= 0.75
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A pool is filling up.
          description: >-
            {{ $value | humanizePercentage }} of pool {{ $labels.pool }} is reserved.
          runbook_url: docs/RUNBOOK.md#kurvepoolfilling
      - alert: KurvePoolAlmostFull
        expr: kurve:pool_reserved:ratio >= 0.95
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A pool is almost full.
          description: >-
            {{ $value | humanizePercentage }} of pool {{ $labels.pool }} is reserved.
          runbook_url: docs/RUNBOOK.md#kurvepoolalmostfull
      - alert: KurvePoolFullyProvisioned
        expr: kurve:pool_available:ratio < 0.1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A pool will soon refuse new volumes.
          description: >-
            New volumes can take only {{ $value | humanizePercentage }} of pool {{ $labels.pool }}.
          runbook_url: docs/RUNBOOK.md#kurvepoolfullyprovisioned
      - alert: KurveSnapshotSpaceLow
        expr: group by (kurve_cluster) (kurve:cluster_reasons{code=~"SNAPSHOT_RESERVE_SHORT|SNAPSHOT_SPACE_LOW|SNAPSHOT_SPACE_FULL"} > 0)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Space for snapshots is running out.
          description: Writes in cluster {{ $labels.kurve_cluster }} may have to wait if its snapshots keep growing.
          runbook_url: docs/RUNBOOK.md#kurvesnapshotspacelow
      - alert: KurveWritesWaitForSpace
        expr: group by (kurve_cluster) (kurve:cluster_reasons{code="WRITES_WAIT_FOR_SPACE"} > 0)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Writes wait for space.
          description: The status of cluster {{ $labels.kurve_cluster }} names the volumes and the snapshots that hold the space.
          runbook_url: docs/RUNBOOK.md#kurvewriteswaitforspace
      - alert: KurveBlocksUnrepaired
        expr: kurve:cluster_reasons{code=~"BLOCKS_DAMAGED|BLOCKS_UNREPAIRED|REPLICAS_DIFFER|WAL_DAMAGED"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Damage on a disk is not being repaired.
          description: >-
            Cluster {{ $labels.kurve_cluster }} reports {{ $labels.code }}.
          runbook_url: docs/RUNBOOK.md#kurveblocksunrepaired
      - alert: KurveBlocksLost
        expr: group by (kurve_cluster) (kurve:cluster_reasons{code="BLOCKS_LOST"} > 0 or increase(kurve_chunkserver_lost_blocks_total[1h]) > 0)
        labels: {severity: critical}
        annotations:
          summary: Data is lost.
          description: >-
            Cluster {{ $labels.kurve_cluster }} has blocks that are damaged on every replica.
          runbook_url: docs/RUNBOOK.md#kurveblockslost
      # The MDS's reasons cover an external etcd.
      - alert: KurveMetadataStoreFilling
        expr: |-
          group by (kurve_cluster) (
            etcd_mvcc_db_total_size_in_bytes{kurve_role="etcd"} / (etcd_server_quota_backend_bytes > 0) >= 0.8
            or kurve:cluster_reasons{code=~"METASTORE_NEAR_QUOTA|METASTORE_NOT_COMPACTED"} > 0
          )
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: etcd is running out of space.
          description: >-
            When the etcd of cluster {{ $labels.kurve_cluster }} is full, no MDS can lead.
          runbook_url: docs/RUNBOOK.md#kurvemetadatastorefilling

  # Nothing below needs an MDS leader.
  - name: kurve.servers
    rules:
      - alert: KurveMetadataStoreDown
        expr: group by (kurve_cluster) (up{kurve_role="etcd"}) unless on (kurve_cluster) etcd_server_has_leader{kurve_role="etcd"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: etcd has no majority.
          description: >-
            No etcd member of cluster {{ $labels.kurve_cluster }} has a leader.
          runbook_url: docs/RUNBOOK.md#kurvemetadatastoredown
      # The operator's etcd has one member or three. Counting also finds a member whose pod is missing.
      - alert: KurveMetadataStoreDegraded
        expr: sum by (kurve_cluster) (etcd_server_has_leader{kurve_role="etcd"}) == 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: An etcd member is down.
          description: >-
            If cluster {{ $labels.kurve_cluster }} loses another etcd member, no MDS can lead.
          runbook_url: docs/RUNBOOK.md#kurvemetadatastoredegraded
      - alert: KurvePodDown
        expr: up{kurve_role!=""} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A server does not answer.
          description: >-
            Prometheus cannot scrape the {{ $labels.kurve_role }} {{ or $labels.pod $labels.instance }}{{ with $labels.node }} on {{ . }}{{ end }}.
          runbook_url: docs/RUNBOOK.md#kurvepoddown
      # An MDS without a namespace runs outside Kubernetes, and has no operator.
      - alert: KurveMetricsMissing
        expr: absent(up{kurve_role="operator"} == 1) unless on () up{kurve_role="mds", namespace=""}
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Kurve's alerts lack their metrics.
          description: >-
            Prometheus scrapes no Kurve operator.
          runbook_url: docs/RUNBOOK.md#kurvemetricsmissing
      - alert: KurveBlocksDamaged
        expr: sum by (kurve_cluster, disk, node) (increase(kurve_chunkserver_damaged_blocks_total[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: A disk has returned damaged data.
          description: >-
            Damaged blocks were found on disk {{ $labels.disk }} in the last hour.
          runbook_url: docs/RUNBOOK.md#kurveblocksdamaged
      - alert: KurveDiskSlow
        expr: rate(kurve_wal_write_seconds_sum[5m]) / rate(kurve_wal_write_seconds_count[5m]) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: A disk is slow.
          description: >-
            A durable write of chunkserver {{ or $labels.pod $labels.instance }} takes {{ $value | humanizeDuration }} on average.
          runbook_url: docs/RUNBOOK.md#kurvediskslow
      # A request that never ends is in no latency histogram.
      - alert: KurveIoStalled
        expr: kurve_client_stalled_calls > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: I/O hangs.
          description: >-
            {{ $value }} calls of {{ or $labels.pod $labels.instance }}{{ with $labels.node }} on {{ . }}{{ end }} have no answer.
          runbook_url: docs/RUNBOOK.md#kurveiostalled
      # The five minutes bridge a change of the leading operator.
      - alert: KurveBackupTooOld
        expr: |-
          min by (kurve_cluster, schedule, claim_namespace, claim) (
            last_over_time(kurve_backup_age_seconds[5m]) or last_over_time(kurve_backup_metadata_age_seconds[5m])
          )
          > on (kurve_cluster, schedule) group_left () max by (kurve_cluster, schedule) (last_over_time(kurve_backup_max_age_seconds[5m]))
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A backup is too old.
          description: >-
            Schedule {{ $labels.schedule }} has not backed up
            {{ with $labels.claim }}claim {{ $labels.claim_namespace }}/{{ . }}{{ else }}the metadata{{ end }} for {{ $value | humanizeDuration }}.
          runbook_url: docs/RUNBOOK.md#kurvebackuptooold
      - alert: KurveStandbyTooOld
        expr: |-
          min by (kurve_cluster, restore) (last_over_time(kurve_standby_age_seconds[5m]))
          > max by (kurve_cluster, restore) (last_over_time(kurve_standby_max_age_seconds[5m]))
          or min by (kurve_cluster, restore) (kurve_standby_age_seconds) < 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A standby is too far behind.
          description: The data of standby {{ $labels.restore }} has an age of {{ $value | humanizeDuration }}.
          runbook_url: docs/RUNBOOK.md#kurvestandbytooold
      - alert: KurveStandbyNotPromotable
        expr: min by (kurve_cluster, restore) (last_over_time(kurve_standby_promotable[5m])) == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: A standby cannot be promoted.
          description: Something holds up the promotion of standby {{ $labels.restore }}.
          runbook_url: docs/RUNBOOK.md#kurvestandbynotpromotable
      - alert: KurveBackupVerificationFailed
        expr: min by (kurve_cluster, schedule) (last_over_time(kurve_backup_verification_failed_claims[5m])) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A backup has failed its verification.
          description: Schedule {{ $labels.schedule }} could not read back the backups of {{ $value }} of its claims.
          runbook_url: docs/RUNBOOK.md#kurvebackupverificationfailed
      - alert: KurveRecoveryPointOverdue
        expr: sum by (kurve_cluster) (kurve_metaserver_overdue_recovery_points) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A recovery point is overdue.
          description: In cluster {{ $labels.kurve_cluster }}, {{ $value }} of the file systems in S3 lack a recent recovery point.
          runbook_url: docs/RUNBOOK.md#kurverecoverypointoverdue
      - alert: KurveCertificateOverdue
        expr: sum by (kurve_cluster) (kurve_tls_certificate_overdue) > 0
        for: 1h
        labels: {severity: critical}
        annotations:
          summary: TLS certificates have not been renewed.
          description: In cluster {{ $labels.kurve_cluster }}, the certificates of {{ $value }} of the servers expire within 21 days. If the CA comes from cert-manager, its Certificate needs a renewBefore of at least 720h.
          runbook_url: docs/RUNBOOK.md#kurvecertificateoverdue
      - alert: KurveScheduleSelectsNothing
        expr: min by (kurve_cluster, schedule) (last_over_time(kurve_schedule_selects_nothing[5m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A schedule selects nothing.
          description: Schedule {{ $labels.schedule }} selects no claim, or has an invalid namespace pattern.
          runbook_url: docs/RUNBOOK.md#kurvescheduleselectsnothing

  - name: kurve.volumes
    rules:
      # One series for each volume, also if it has no claim or several, so that joins neither drop a volume nor fail.
      - record: kurve:volume_claim
        expr: |-
          topk by (kurve_cluster, volume) (1, group by (kurve_cluster, volume, claim_namespace, claim) (last_over_time(kurve_volume_claim_info[5m])))
          or on (kurve_cluster, volume) group by (kurve_cluster, volume) (kurve_blockdev_request_seconds_count or kurve_fsclient_io_seconds_count)
      - record: kurve:volume_requests:rate5m
        labels: {kind: block}
        expr: |-
          sum by (kurve_cluster, volume, operation) (rate(kurve_blockdev_request_seconds_count[5m]))
          * on (kurve_cluster, volume) group_left (claim_namespace, claim) kurve:volume_claim
      - record: kurve:volume_requests:rate5m
        labels: {kind: shared}
        expr: |-
          sum by (kurve_cluster, volume, operation) (rate(kurve_fsclient_io_seconds_count[5m]))
          * on (kurve_cluster, volume) group_left (claim_namespace, claim) kurve:volume_claim
      - record: kurve:volume_bytes:rate5m
        labels: {kind: block}
        expr: |-
          sum by (kurve_cluster, volume, operation) (rate(kurve_blockdev_bytes_total[5m]))
          * on (kurve_cluster, volume) group_left (claim_namespace, claim) kurve:volume_claim
      - record: kurve:volume_bytes:rate5m
        labels: {kind: shared}
        expr: |-
          sum by (kurve_cluster, volume, operation) (rate(kurve_fsclient_io_bytes_total[5m]))
          * on (kurve_cluster, volume) group_left (claim_namespace, claim) kurve:volume_claim
      - record: kurve:volume_latency_seconds:p99
        labels: {kind: block}
        expr: |-
          histogram_quantile(0.99, sum by (kurve_cluster, volume, operation, le) (rate(kurve_blockdev_request_seconds_bucket[5m])))
          * on (kurve_cluster, volume) group_left (claim_namespace, claim) kurve:volume_claim
      - record: kurve:volume_latency_seconds:p99
        labels: {kind: shared}
        expr: |-
          histogram_quantile(0.99, sum by (kurve_cluster, volume, operation, le) (rate(kurve_fsclient_io_seconds_bucket[5m])))
          * on (kurve_cluster, volume) group_left (claim_namespace, claim) kurve:volume_claim

      - alert: KurveVolumeSlow
        expr: max without (operation, kind) (kurve:volume_latency_seconds:p99{kind="block", operation=~"read|write"} > 0.25)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: A volume is slow.
          description: >-
            One in a hundred requests to volume {{ $labels.volume }}{{ with $labels.claim }} (claim {{ $labels.claim_namespace }}/{{ . }}){{ end }}
            takes more than {{ $value | humanizeDuration }}.
          runbook_url: docs/RUNBOOK.md#kurvevolumeslow
      - alert: KurveWritesLost
        # The range bridges a restart of the volume host.
        expr: max by (kurve_cluster, volume, node) (last_over_time(kurve_fsclient_lost_files[2m])) > 0
        labels: {severity: critical}
        annotations:
          summary: Written data could not be committed.
          description: >-
            Data of file system {{ $labels.volume }} is kept only in the folder lost/{{ with $labels.node }} on {{ . }}{{ end }}.
          runbook_url: docs/RUNBOOK.md#kurvewriteslost
      - alert: KurveUploadsStuck
        expr: |-
          max by (kurve_cluster, volume, node) (kurve_fsclient_oldest_pending_seconds > 300)
          * on (kurve_cluster, volume) group_left (claim_namespace, claim) kurve:volume_claim
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Written data exists on only one node.
          description: >-
            Data of file system {{ $labels.volume }}{{ with $labels.claim }} (claim {{ $labels.claim_namespace }}/{{ . }}){{ end }}
            has waited{{ with $labels.node }} on {{ . }}{{ end }} for {{ $value | humanizeDuration }}.
          runbook_url: docs/RUNBOOK.md#kurveuploadsstuck

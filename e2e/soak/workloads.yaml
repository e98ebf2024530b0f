# The applications of the scenario soak. SPARED is the node that never fails.
# Each writer notes what Kurve has acknowledged in its node's /var/log/soak, which outlives a power cut.
apiVersion: v1
kind: ConfigMap
metadata: {name: scripts, labels: {standby: "yes"}}
data:
  database: |
    if [ ! -d "$PGDATA" ]; then
      initdb --data-checksums
      echo 'host all all all trust' >>"$PGDATA/pg_hba.conf"
    fi
    exec postgres -c 'listen_addresses=*' -c checkpoint_timeout=60 -c max_wal_size=96 -c min_wal_size=96
  # The database is often unreachable, so the clients try again.
  clients: |
    export PGHOST=$DB_SERVICE_HOST PGUSER=postgres PGCONNECT_TIMEOUT=5
    until pgbench --initialize --quiet && psql --command 'CREATE TABLE IF NOT EXISTS ledger (id int PRIMARY KEY)'; do sleep 1; done
    while true; do timeout 90 pgbench --no-vacuum --client 2 --rate 20 --time 60 || sleep 1; done &
    for id in $(seq 1000000); do
      if timeout 30 psql --quiet --command "INSERT INTO ledger VALUES ($id)"; then echo "$id" >>/notes/rows; fi
      sleep 1
    done
  # Keeps its 40 newest files, and reads the other writer's newest file. gzip's checksum shows damage.
  files: |
    trap 'echo "$HOSTNAME has failed at $file; see its log" >>/notes/errors' EXIT
    mkdir -p "/data/$HOSTNAME"
    cd /data
    while true; do
      file=$HOSTNAME/$(date +%s)
      head -c $((RANDOM * 8)) /dev/urandom >/tmp/content
      gzip -1 -c /tmp/content >"$HOSTNAME/.new"
      sync "$HOSTNAME/.new"
      mv "$HOSTNAME/.new" "$file"
      sync "$HOSTNAME"
      echo "$file" >>/notes/written
      for file in $(ls "$HOSTNAME"/* | head -n -40); do
        gzip -t "$file"
        echo "$file" >>/notes/deleted
        rm "$file"
      done
      for file in $(ls */* | grep -v "^$HOSTNAME/" | tail -1); do gzip -t "$file" || [ ! -e "$file" ]; done
      sleep 1
    done
---
apiVersion: v1
kind: Service
metadata: {name: db}
spec: {selector: {app: db}, ports: [{port: 5432}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, labels: {standby: "yes"}}
spec:
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: NotIn, values: [SPARED]}]}]
      terminationGracePeriodSeconds: 1
      securityContext: {runAsUser: 999, runAsGroup: 999, fsGroup: 999, fsGroupChangePolicy: OnRootMismatch}
      containers:
        - name: main
          image: postgres:15
          command: [sh, -e, /scripts/database]
          env: [{name: PGDATA, value: /data/pg}]
          readinessProbe: {exec: {command: [pg_isready]}, timeoutSeconds: 5, periodSeconds: 5}
          volumeMounts: [{name: data, mountPath: /data}, {name: scripts, mountPath: /scripts}]
      volumes:
        - {name: data, persistentVolumeClaim: {claimName: db}}
        - {name: scripts, configMap: {name: scripts}}
---
apiVersion: v1
kind: Pod
metadata: {name: clients}
spec:
  nodeSelector: {kubernetes.io/hostname: SPARED}
  terminationGracePeriodSeconds: 1
  containers:
    - name: main
      image: postgres:15
      command: [sh, -e, /scripts/clients]
      volumeMounts: [{name: notes, mountPath: /notes}, {name: scripts, mountPath: /scripts}]
  volumes:
    - {name: notes, hostPath: {path: /var/log/soak, type: DirectoryOrCreate}}
    - {name: scripts, configMap: {name: scripts}}
---
apiVersion: v1
kind: List
items:
  - apiVersion: v1
    kind: Pod
    metadata: {name: staying}
    spec:
      nodeSelector: {kubernetes.io/hostname: SPARED}
      terminationGracePeriodSeconds: 1
      containers: &containers
        - name: main
          image: kurve-e2e/tools:1
          command: [sh, -e, /scripts/files]
          volumeMounts: [{name: data, mountPath: /data}, {name: notes, mountPath: /notes}, {name: scripts, mountPath: /scripts}]
      volumes: &volumes
        - {name: data, persistentVolumeClaim: {claimName: files}}
        - {name: notes, hostPath: {path: /var/log/soak, type: DirectoryOrCreate}}
        - {name: scripts, configMap: {name: scripts}}
  - apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: moving}
    spec:
      selector: {matchLabels: {app: moving}}
      template:
        metadata: {labels: {app: moving}}
        spec:
          affinity:
            nodeAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: NotIn, values: [SPARED]}]}]
            # Beside the database, whose node is the one that fails.
            podAffinity:
              preferredDuringSchedulingIgnoredDuringExecution:
                - {weight: 100, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: db}}}}
          terminationGracePeriodSeconds: 1
          containers: *containers
          volumes: *volumes

apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "${name}"
  annotations: {kurve.io/disk: "${disk}", kurve.io/store: "${storeId}"}
spec:
  replicas: 1
  serviceName: "${name}"
  updateStrategy: {type: OnDelete}
  selector:
    matchLabels: {kurve.io/chunkserver: "${name}"}
  template:
    metadata:
      labels: {kurve.io/chunkserver: "${name}"}
      annotations: {kurve.io/disk: "${disk}", kurve.io/node: "${node}", kurve.io/failure-domain: "${domain}"}
    spec:
      # It can run nowhere else: to be evicted from a node that is silent would only keep it away longer.
      tolerations:
        - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute}
        - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute}
      containers:
        - name: kurve
          args:
            - chunkserver
            - --cluster-id
            - "${clusterId}"
            - --key-file
            - /tmp/cluster.key
            - --mds
            - "${mds}"
            - --store
            - "${store}"
            - --store-id
            - "${storeId}"
            - --disk-name
            - "${disk}"
            - --failure-domain
            - "${domain}"
            - --bind
            - $(POD_IP)
            - --data-port
            - "7410"
            - --control-port
            - "7411"
            - --metrics-port
            - "7412"
          ports: [{name: data, containerPort: 7410}, {name: control, containerPort: 7411}, {name: metrics, containerPort: 7412}]
          # So the budget counts it only when its replicas count, with or without an operator (rule 35).
          readinessProbe:
            httpGet: {path: /caught-up, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 3
          resources:
            requests: {cpu: 200m, memory: "${memory}"}
          volumeDevices: [{name: data, devicePath: /dev/kurve-disk}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: ""
        volumeMode: "${volumeMode}"
        volumeName: "data-${name}-0"
        resources: {requests: {storage: 2Gi}}

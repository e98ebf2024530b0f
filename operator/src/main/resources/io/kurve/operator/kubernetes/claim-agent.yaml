# A disk agent for one claim. It runs until the claim holds a store, and a chunkserver takes its place.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "${claim}"
spec:
  replicas: 1
  serviceName: "${claim}"
  # So that a pod that never got ready follows a corrected spec.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {kurve.io/volume-claim: "${claim}"}
  template:
    spec:
      containers:
        - name: kurve
          args: [disk-agent, --cluster-id, "${clusterId}", --key-file, /tmp/cluster.key, --listen, "0.0.0.0:7420", --device, "/dev/${claim}"]
          ports: [{name: control, containerPort: 7420}]
          readinessProbe:
            tcpSocket: {port: control}
            periodSeconds: 3
          resources:
            requests: {cpu: 20m, memory: 96Mi}
          volumeDevices: [{name: data, devicePath: "/dev/${claim}"}]

apiVersion: v1
kind: Service
metadata:
  name: "${pod}"
  labels: {kurve.io/role: "${role}"}
spec:
  selector: {statefulset.kubernetes.io/pod-name: "${pod}"}
  # Members of etcd must find each other before any is ready, and a standby names the leader.
  publishNotReadyAddresses: true
  ports: "${ports}"

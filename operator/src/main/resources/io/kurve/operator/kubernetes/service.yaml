apiVersion: v1
kind: Service
metadata:
  name: "${pod}"
  labels: {kurve.io/role: "${role}"}
spec:
  # EKS lets a NetworkPolicy's pods reach a Service only if the Service selects by the policy's labels.
  selector: {app.kubernetes.io/name: kurve, statefulset.kubernetes.io/pod-name: "${pod}"}
  # Members of etcd must find each other before any is ready, and a standby names the leader.
  publishNotReadyAddresses: true
  ports: "${ports}"

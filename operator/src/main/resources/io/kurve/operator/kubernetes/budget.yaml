apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "${cluster}-${role}"
  labels: {kurve.io/role: "${role}"}
spec:
  maxUnavailable: "${away}"
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {kurve.io/cluster: "${cluster}", kurve.io/role: "${role}"}

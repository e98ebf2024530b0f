apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "${cluster}-${role}"
  labels: {kurve.io/role: "${role}"}
spec:
  # Not maxUnavailable: that counts only sets which have a pod, and an evicted chunkserver's has none for a moment.
  minAvailable: "${staying}"
  unhealthyPodEvictionPolicy: "${unready}"
  selector:
    matchLabels: {kurve.io/cluster: "${cluster}", kurve.io/role: "${role}"}

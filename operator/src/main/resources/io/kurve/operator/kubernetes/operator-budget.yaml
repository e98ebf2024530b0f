# On the only node, and beside a server without a replacement, an operator must stay until it has opened the other budgets.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kurve-operator-only-node
spec:
  minAvailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {app.kubernetes.io/name: kurve, app.kubernetes.io/component: operator}

apiVersion: v1
kind: Service
metadata:
  name: "${cluster}-${role}"
  labels: {kurve.io/role: "${role}"}
spec:
  clusterIP: None
  selector: {app.kubernetes.io/name: kurve, kurve.io/cluster: "${cluster}", kurve.io/role: "${role}"}
  # A chunkserver gets ready only after its peers have reached it.
  publishNotReadyAddresses: true
  ports: "${ports}"

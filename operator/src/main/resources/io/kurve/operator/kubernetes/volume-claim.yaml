apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: "${claim}"
  labels: {kurve.io/role: "${role}"}
  annotations: {kurve.io/created-for: "${clusterId}"}
spec:
  accessModes: [ReadWriteOnce]
  volumeMode: Block
  storageClassName: "${storageClass}"
  resources: {requests: {storage: "${size}"}}

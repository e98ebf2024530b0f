apiVersion: v1
kind: PersistentVolume
metadata:
  name: "${name}"
  labels: {kurve.io/role: "${role}"}
spec:
  accessModes: [ReadWriteOnce]
  # For binding only: a local volume has the size of what it names.
  capacity: {storage: 2Gi}
  persistentVolumeReclaimPolicy: Retain
  claimRef: {namespace: "${namespace}", name: "${name}"}
  nodeAffinity:
    required:
      nodeSelectorTerms:
        - matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: ["${hostname}"]}]

# volumeName keeps the provisioner away. The claim stays Pending until the volume is restored.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: "${claim}"
  namespace: "${namespace}"
spec:
  volumeName: "${volume}"
  storageClassName: "${storageClass}"
  accessModes: "${accessModes}"
  volumeMode: "${volumeMode}"
  resources:
    requests: {storage: "${size}"}

apiVersion: v1
kind: PersistentVolume
metadata:
  name: "${volume}"
  # Without this, the provisioner would not delete the volume with its claim.
  annotations: {pv.kubernetes.io/provisioned-by: "${driver}"}
spec:
  claimRef: {apiVersion: v1, kind: PersistentVolumeClaim, namespace: "${namespace}", name: "${claim}", uid: "${claimUid}"}
  storageClassName: "${storageClass}"
  persistentVolumeReclaimPolicy: "${reclaimPolicy}"
  mountOptions: "${mountOptions}"
  accessModes: "${accessModes}"
  volumeMode: "${volumeMode}"
  capacity: {storage: "${size}"}
  csi:
    driver: "${driver}"
    volumeHandle: "${handle}"
    fsType: "${fileSystem}"
    volumeAttributes: "${attributes}"
  nodeAffinity:
    required:
      nodeSelectorTerms: [{matchExpressions: [{key: "${driver}/attaches", operator: In, values: ["true"]}]}]

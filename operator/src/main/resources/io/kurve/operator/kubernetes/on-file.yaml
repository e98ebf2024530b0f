# Laid over the pod of a chunkserver whose disk is a file.
spec:
  containers:
    - name: kurve
      volumeDevices: null
      volumeMounts: [{name: data, mountPath: /mnt}]

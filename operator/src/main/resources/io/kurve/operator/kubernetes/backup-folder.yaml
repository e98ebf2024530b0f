# An object store that is a share.
spec:
  # Otherwise the kubelet may change the group of every backup's files at each start.
  securityContext: {fsGroupChangePolicy: OnRootMismatch}
  containers:
    - name: kurve
      volumeMounts: [{name: backup-folder, mountPath: "${folderPath}"}]
  volumes:
    - name: backup-folder
      persistentVolumeClaim: {claimName: "${folderClaim}"}

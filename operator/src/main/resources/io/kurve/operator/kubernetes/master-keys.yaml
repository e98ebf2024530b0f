# MasterKeyFiles adds the sources. Only the MDS has this volume.
spec:
  containers:
    - name: kurve
      volumeMounts: [{name: master-keys, mountPath: "${folder}", readOnly: true}]
  volumes:
    - name: master-keys
      projected:
        defaultMode: 288 # 0440
        sources: "${sources}"

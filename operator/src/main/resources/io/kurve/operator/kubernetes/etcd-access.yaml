# The image's launcher turns username and password in this folder into /tmp/etcd.login.
spec:
  containers:
    - name: kurve
      volumeMounts: [{name: etcd, mountPath: "${folder}", readOnly: true}]
  volumes:
    - name: etcd
      projected:
        defaultMode: 288 # 0440
        sources: "${sources}"

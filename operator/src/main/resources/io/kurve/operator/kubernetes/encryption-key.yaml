# Only this item is mounted, so naming another Secret of the namespace reveals nothing.
spec:
  containers:
    - name: kurve
      volumeMounts: [{name: encryption, mountPath: "${keyFolder}", readOnly: true}]
  volumes:
    - name: encryption
      secret:
        secretName: "${keySecret}"
        defaultMode: 288 # 0440
        items: [{key: "${keyItem}", path: "${keyItem}"}]

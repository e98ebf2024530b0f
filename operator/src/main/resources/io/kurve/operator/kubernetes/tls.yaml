# The whole Secret and no subPath, so that the kubelet delivers renewed certificates to a running pod.
spec:
  containers:
    - name: kurve
      volumeMounts: [{name: tls, mountPath: "${folder}", readOnly: true}]
  volumes:
    - name: tls
      secret:
        secretName: "${secret}"
        defaultMode: 288 # 0440

# The addresses of the MDS and of etcd, so that the pod needs no DNS (ADR 214). An older image ignores them.
spec:
  containers:
    - name: kurve
      env: [{name: KURVE_HOSTS_DIR, value: /etc/kurve-hosts}]
      volumeMounts: [{name: kurve-hosts, mountPath: /etc/kurve-hosts, readOnly: true}]
  volumes:
    - name: kurve-hosts
      configMap: {name: kurve-hosts, optional: true}

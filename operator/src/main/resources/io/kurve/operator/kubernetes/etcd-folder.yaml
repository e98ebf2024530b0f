# Kubernetes applies neither fsGroup nor an SELinux label to a hostPath, and etcd's pods are not root.
spec:
  initContainers:
    - name: etcd-folder
      image: "${image}"
      command:
        - sh
        - -ec
        - |
          chown 65532:65532 /mnt
          chmod g+rwx /mnt
          if [ -e /sys/fs/selinux/enforce ]; then chcon system_u:object_r:container_file_t:s0 /mnt; fi
      terminationMessagePolicy: FallbackToLogsOnError
      securityContext: {privileged: true, readOnlyRootFilesystem: true}
      resources:
        requests: {cpu: 10m, memory: 16Mi}
      volumeMounts: [{name: etcd, mountPath: /mnt}]
  volumes:
    - {name: etcd, hostPath: {path: "${etcdFolder}", type: DirectoryOrCreate}}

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
          # A container can't tell whether SELinux is on.
          chcon system_u:object_r:container_file_t:s0 /mnt || echo "the folder keeps its label, which matters only with SELinux"
      terminationMessagePolicy: FallbackToLogsOnError
      securityContext: {privileged: true, readOnlyRootFilesystem: true}
      resources:
        requests: {cpu: 10m, memory: 16Mi}
      volumeMounts: [{name: etcd, mountPath: /mnt}]
  volumes:
    - {name: etcd, hostPath: {path: "${etcdFolder}", type: DirectoryOrCreate}}

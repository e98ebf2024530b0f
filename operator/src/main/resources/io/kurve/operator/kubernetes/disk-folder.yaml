# For a disk agent that keeps disk files. The folder has the same path as on the node.
spec:
  initContainers:
    # New files get the folder's owner and SELinux label, and their chunkservers are not root.
    - name: disk-folder
      image: "${image}"
      command:
        - sh
        - -c
        - |
          chown 65532:65532 /mnt
          # A container can't tell whether SELinux is on.
          chcon system_u:object_r:container_file_t:s0 /mnt || echo "the folder keeps its label, which matters only with SELinux"
          # The agent must start in any case: it reports what is wrong with the file system.
          exit 0
      securityContext: {privileged: true, readOnlyRootFilesystem: true}
      resources:
        requests: {cpu: 10m, memory: 16Mi}
      volumeMounts: [{name: files, mountPath: /mnt}]
  containers:
    - name: kurve
      # Variables, because the agent of an older image would refuse unknown options.
      env:
        - {name: KURVE_FOLDER, value: "${folder}"}
        - {name: KURVE_FOLDER_SIZE, value: "${folderBytes}"}
        - {name: KURVE_FOLDER_FREE_PERCENT, value: "${folderFreePercent}"}
      volumeMounts: [{name: files, mountPath: "${folder}"}]
  volumes:
    - {name: files, hostPath: {path: "${folder}", type: DirectoryOrCreate}}

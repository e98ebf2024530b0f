# The container runtime resolves a hostPath, on the host. The kubelet would resolve a `local` path, and
# the kubelet may run in a container of its own (ADR 067).
spec:
  volumeMode: Filesystem
  hostPath: {path: "${path}", type: DirectoryOrCreate}

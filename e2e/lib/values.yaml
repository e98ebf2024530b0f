# The chart as the test cluster has it: no registry, and few cores.
csi:
  controller: {replicas: 1}
  sidecars: {provisioner: "kurve-e2e/tools:1", attacher: "kurve-e2e/tools:1", resizer: "kurve-e2e/tools:1"}

# The chart as the test cluster has it: no registry, and quick kubelets.
kubeletDelaySeconds: 45 # the kubelets sync every 20 s
csi:
  sidecars:
    provisioner: kurve-e2e/tools:v6.3 # the chart chooses flags by this version
    attacher: kurve-e2e/tools:1
    resizer: kurve-e2e/tools:1
    snapshotter: kurve-e2e/tools:1

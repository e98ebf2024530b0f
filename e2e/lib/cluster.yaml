apiVersion: kurve.io/v1alpha1
kind: KurveCluster
metadata:
  name: kurve
spec:
  fileSystems:
    cacheSize: 512Mi # the nodes of the test cluster share one disk
  chunkservers:
    devices:
      - byId: "e2e-*"

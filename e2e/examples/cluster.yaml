apiVersion: kurve.io/v1alpha1
kind: KurveCluster
metadata:
  name: kurve
spec:
  chunkservers:
    devices:
      - byId: "e2e-*"

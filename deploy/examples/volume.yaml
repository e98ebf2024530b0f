apiVersion: kurve.io/v1alpha1
kind: KurveVolume
metadata:
  name: reference
spec:
  pool: kurve
  size: 64Mi
  shared: true
  deletionPolicy: Delete

apiVersion: v1
kind: ConfigMap
metadata:
  name: "${cluster}-telemetry"
data: "${files}"

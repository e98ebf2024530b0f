{{- with .Values.cluster.spec }}
apiVersion: kurve.io/v1alpha1
kind: KurveCluster
metadata:
  name: {{ $.Values.cluster.name }}
  annotations: {helm.sh/resource-policy: keep}
spec: {{ toJson . }}
{{- end }}

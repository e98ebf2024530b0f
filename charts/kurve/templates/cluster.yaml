{{- with .Values.cluster.spec }}
apiVersion: kurve.io/v1alpha1
kind: KurveCluster
metadata:
  name: {{ $.Values.cluster.name }}
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
spec: {{ toJson . }}
{{- end }}

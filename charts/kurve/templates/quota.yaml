{{- if dig "create" true (.Values.resourceQuota | default dict) }}
# GKE admits pods of these priority classes outside kube-system only if a quota covers them. It is not meant as a limit.
apiVersion: v1
kind: ResourceQuota
metadata: {name: kurve-critical-pods, namespace: {{ .Release.Namespace }}}
spec:
  hard: {pods: 100k}
  scopeSelector:
    matchExpressions:
      - {scopeName: PriorityClass, operator: In, values: [system-cluster-critical, system-node-critical]}
{{- end }}

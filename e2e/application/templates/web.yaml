{{- range $name, $claim := .Values.claims }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}
  labels: {backup: application, app.kubernetes.io/version: {{ $.Values.version }}}
  annotations: {example.com/note: "free text, with $(HOME) = größer"}
spec:
  storageClassName: {{ $claim.class }}
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: {{ $claim.size }}}}
---
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1
      automountServiceAccountToken: false
      containers:
        - name: main
          image: {{ .Values.image }}
          volumeMounts:
            {{- range $name, $_ := .Values.claims }}
            - {name: {{ $name }}, mountPath: /data/{{ $name }}}
            {{- end }}
      volumes:
        {{- range $name, $_ := .Values.claims }}
        - {name: {{ $name }}, persistentVolumeClaim: {claimName: {{ $name }}}}
        {{- end }}

apiVersion: apps/v1
kind: StatefulSet
metadata: {name: database}
spec:
  serviceName: database
  # This gives the claim an owner. If a restored claim named the old owner, Kubernetes would delete it.
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete}
  selector: {matchLabels: {app: database}}
  template:
    metadata: {labels: {app: database}}
    spec:
      terminationGracePeriodSeconds: 1
      automountServiceAccountToken: false
      containers:
        - name: main
          image: {{ .Values.image }}
          volumeMounts: [{name: tables, mountPath: /data/tables}]
  volumeClaimTemplates:
    - metadata: {name: tables, labels: {backup: application}}
      spec:
        storageClassName: {{ .Values.tables.class }}
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ .Values.tables.size }}}}

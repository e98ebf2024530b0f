{{- $values := .Values.snapshotClasses | default dict }}
{{- if and (dig "create" true $values) (include "kurve.hasSnapshots" .) }}
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshotClass
metadata:
  name: kurve
  {{- if $values.default }}
  annotations: {snapshot.storage.kubernetes.io/is-default-class: "true"}
  {{- end }}
driver: csi.kurve.io
deletionPolicy: Delete
{{- if include "kurve.hasGroupSnapshots" . }}
---
apiVersion: groupsnapshot.storage.k8s.io/v1
kind: VolumeGroupSnapshotClass
metadata:
  name: kurve
  {{- if $values.default }}
  annotations: {groupsnapshot.storage.kubernetes.io/is-default-class: "true"}
  {{- end }}
driver: csi.kurve.io
deletionPolicy: Delete
{{- end }}
{{- end }}

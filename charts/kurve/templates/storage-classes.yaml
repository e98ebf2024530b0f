{{- if .Values.storageClasses.create }}
{{- range $kind := list "ext4" "xfs" "block" }}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: kurve-{{ $kind }}
  {{- if eq $.Values.storageClasses.default (print "kurve-" $kind) }}
  annotations: {storageclass.kubernetes.io/is-default-class: "true"}
  {{- end }}
provisioner: csi.kurve.io
volumeBindingMode: Immediate
allowVolumeExpansion: true
reclaimPolicy: {{ $.Values.storageClasses.reclaimPolicy }}
parameters:
  # kurve-block uses this file system when a claim does not set volumeMode Block.
  csi.storage.k8s.io/fstype: {{ eq $kind "xfs" | ternary "xfs" "ext4" }}
  {{- if and (eq $kind "block") $.Values.storageClasses.allowSharedBlock }}
  allowSharedBlock: "true"
  {{- end }}
  {{- range $name, $value := $.Values.storageClasses.parameters }}
  {{ $name }}: {{ $value | quote }}
  {{- end }}
{{- end }}
{{- end }}

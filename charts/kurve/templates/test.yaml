{{- /* `helm test`: writes to a new volume, and reads it back past the page cache. */}}
{{- $workload := dict "root" . "component" "test" "values" (.Values.test | default dict) "priority" "" -}}
# A class of its own, so that the volume's space is free again at once whatever the other classes say.
# It has the pod's name, because `helm test --logs` may look for a pod for every hook.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: kurve-test
  annotations:
    helm.sh/hook: test
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
provisioner: csi.kurve.io
parameters:
  csi.storage.k8s.io/fstype: ext4
  retention: "0"
  {{- with (.Values.storageClasses.parameters).cluster | default (empty .Values.cluster.spec | ternary "" .Values.cluster.name) }}
  cluster: {{ quote . }}
  {{- end }}
  {{- with (.Values.storageClasses.ext4).pool | default (.Values.storageClasses.parameters).pool }}
  pool: {{ quote . }}
  {{- end }}
---
{{- $hook := dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- $_ := set $workload "values" (merge (dict "annotations" $hook) $workload.values) }}
apiVersion: v1
kind: Pod
metadata:
  name: kurve-test
  namespace: {{ .Release.Namespace }}
  {{- include "kurve.metadata" $workload | nindent 2 }}
spec:
  restartPolicy: Never
  serviceAccountName: kurve-server
  {{- include "kurve.pod" $workload | nindent 2 }}
  {{- include "kurve.restrictedPod" . | nindent 2 }}
  containers:
    - name: test
      image: {{ include "kurve.image" . | quote }}
      command:
        - sh
        - -ec
        - |
          seq 200000 | dd of=/data/numbers bs=64k conv=fsync status=none
          test "$(dd if=/data/numbers bs=64k iflag=direct status=none | cksum)" = "$(seq 200000 | cksum)"
          echo "a Kurve volume was written and read back"
      env: {{ include "kurve.env" (list $workload) }}
      resources: {{ $workload.values.resources | default dict | toJson }}
      volumeMounts: [{name: data, mountPath: /data}]
      {{- include "kurve.restrictedContainer" . | nindent 6 }}
  volumes:
    - name: data
      ephemeral:
        volumeClaimTemplate:
          spec:
            storageClassName: kurve-test
            accessModes: [ReadWriteOnce]
            resources: {requests: {storage: 64Mi}}

{{- $all := .Values.storageClasses }}
{{- if $all.create }}
{{- $changed := list }}
{{- $changes := list }}
{{- /* The empty name stands for the six classes without a suffix. */}}
{{- $pools := concat (list "") ($all.pools | default list) }}
{{- range (.Values.cluster.spec).pools }}
{{- $pools = append $pools .name }}
{{- end }}
{{- $names := list "" }}
{{- range $pool := uniq $pools }}
{{- range $kind := list "ext4" "xfs" "block" "shared" "vm" "scratch" }}
{{- $name := list "kurve" $kind $pool | compact | join "-" }}
{{- $there := lookup "storage.k8s.io/v1" "StorageClass" "" $name }}
{{- /* Earlier charts left this name to users, and Helm refuses to take a user's class over. */}}
{{- if and (eq $kind "scratch") $there (ne $.Release.Name (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $there)) }}
{{- continue }}
{{- end }}
{{- $names = append $names $name }}
{{- $own := get $all $kind | default dict }}

{{- /* kurve-block uses its file system when a claim does not set volumeMode Block. */}}
{{- $parameters := dict "csi.storage.k8s.io/fstype" (get (dict "xfs" "xfs" "shared" "kurvefs") $kind | default "ext4") }}
{{- if and (eq $kind "block") $all.allowSharedBlock }}
{{- $_ := set $parameters "allowSharedBlock" "true" }}
{{- end }}
{{- if eq $kind "vm" }}
{{- $_ := set $parameters "migratable" "true" }}
{{- end }}
{{- range $key, $value := $all.parameters }}
{{- $_ := set $parameters $key (toString $value) }}
{{- end }}
{{- with $pool | default $own.pool | default $parameters.pool }}
{{- $_ := set $parameters "pool" . }}
{{- else }}
{{- $_ := unset $parameters "pool" }}
{{- end }}
{{- if not $parameters.masterKey }}
{{- $_ := unset $parameters "masterKey" }}
{{- end }}
{{- if $own.mkfsOptions }}
{{- $_ := set $parameters "mkfsOptions" $own.mkfsOptions }}
{{- else if or (hasKey $own "mkfsOptions") (eq $kind "shared") }}
{{- $_ := unset $parameters "mkfsOptions" }}
{{- end }}
{{- range $key := list "iops" "bandwidth" }}
{{- $source := ternary $own ($all.parameters | default dict) (hasKey $own $key) }}
{{- $_ := unset $parameters $key }}
{{- if and (ne $kind "shared") (hasKey $source $key) }}
{{- /* toString would write a large number from a values file with an exponent. */}}
{{- $_ := set $parameters $key (get $source $key | toJson | trimAll "\"") }}
{{- end }}
{{- end }}
{{- if eq $kind "shared" }}
{{- /* Always set: the driver gets no fstype with a claim in Block mode, and refuses it by this parameter. */}}
{{- $_ := set $parameters "cacheMode" ($own.cacheMode | default "through") }}
{{- if $own.earlyReplies }}
{{- $_ := set $parameters "earlyReplies" "true" }}
{{- end }}
{{- with $own.objectStore }}
{{- $_ := set $parameters "objectStore" . }}
{{- end }}
{{- end }}

{{- $reclaimPolicy := $all.reclaimPolicy | default "Delete" }}
{{- if eq $kind "scratch" }}
{{- $_ := set $parameters "retention" "0" }}
{{- $reclaimPolicy = "Delete" }}
{{- end }}

{{- $immutable := dict "reclaimPolicy" $reclaimPolicy "parameters" $parameters "volumeBindingMode" "Immediate" }}
{{- if $there }}
{{- range $field, $wanted := $immutable }}
{{- if ne (toJson $wanted) (toJson (get $there $field)) }}
{{- $changed = append $changed $name }}
{{- $changes = append $changes (printf "%s of %s from %s to %s" $field $name (toJson (get $there $field)) (toJson $wanted)) }}
{{- end }}
{{- end }}
{{- end }}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: {{ $name }}
  {{- if eq $all.default $name }}
  annotations: {storageclass.kubernetes.io/is-default-class: "true"}
  {{- end }}
provisioner: csi.kurve.io
allowVolumeExpansion: true
{{- with $own.mountOptions }}
mountOptions: {{ toJson . }}
{{- end }}
{{ toYaml $immutable }}
{{- end }}
{{- end }}
{{- if not (has ($all.default | default "") $names) }}
{{- fail (printf "storageClasses.default is %s, which the chart does not create — use one of %s" $all.default (compact $names | join ", ")) }}
{{- end }}
{{- with $changed }}
{{- fail (printf "Kubernetes cannot change %s. Nothing was changed — run `kubectl delete storageclass %s`, then repeat this command. Existing volumes are not affected, and keep their settings." (join "; " $changes) (uniq . | join " ")) }}
{{- end }}
{{- end }}

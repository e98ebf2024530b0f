# Belongs to no cluster, and has no priority: a check must never evict another pod.
apiVersion: v1
kind: Pod
metadata:
  name: "${name}"
  labels:
    app.kubernetes.io/name: kurve-preflight
    kurve.io/preflight: "${run}"
    sidecar.istio.io/inject: "false"
    istio.io/dataplane-mode: none
  annotations: {linkerd.io/inject: disabled}
  # An object of the chart, so that uninstalling removes the pod.
  ownerReferences: [{apiVersion: apps/v1, kind: DaemonSet, name: "${owner}", uid: "${ownerUid}"}]
spec:
  nodeName: "${node}"
  tolerations: [{operator: Exists}]
  restartPolicy: Never
  serviceAccountName: kurve-devices
  automountServiceAccountToken: false
  enableServiceLinks: false
  imagePullSecrets: "${pullSecrets}"
  hostPID: true
  containers:
    - name: kurve
      image: "${image}"
      args: [node-probe, --pod-uid, "$(POD_UID)"]
      env:
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
      resources:
        requests: {cpu: 20m, memory: 96Mi}
      terminationMessagePolicy: FallbackToLogsOnError
      securityContext: {privileged: true, readOnlyRootFilesystem: true, runAsUser: 0, runAsGroup: 0}
      volumeMounts:
        - {name: devices, mountPath: /dev}
        - {name: scratch, mountPath: /tmp}
  volumes:
    - {name: devices, hostPath: {path: /dev, type: Directory}}
    # In memory, so that the node's mount table shows the kubelet's folder.
    - {name: scratch, emptyDir: {medium: Memory, sizeLimit: 16Mi}}

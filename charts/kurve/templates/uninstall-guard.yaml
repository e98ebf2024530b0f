{{- /*
While a KurveCluster exists, the API server refuses what would remove the operator, the cluster's Secret or the
resources that describe its data (ADR 072). Helm creates the ConfigMap below before it deletes anything, so
refusing that ConfigMap stops an uninstall.
*/ -}}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: kurve-uninstall-order}
spec:
  # Without the definition of KurveCluster the policy cannot be evaluated, and there is nothing to protect.
  failurePolicy: Ignore
  paramKind: {apiVersion: kurve.io/v1alpha1, kind: KurveCluster}
  matchConstraints:
    resourceRules:
      - {operations: [CREATE], apiGroups: [""], apiVersions: [v1], resources: [configmaps], resourceNames: [kurve-uninstall]}
      - {operations: [DELETE], apiGroups: [""], apiVersions: [v1], resources: [namespaces], resourceNames: [{{ quote .Release.Namespace }}]}
      - operations: [DELETE]
        apiGroups: [apiextensions.k8s.io]
        apiVersions: [v1]
        resources: [customresourcedefinitions]
        resourceNames: [kurveclusters.kurve.io, kurvedisks.kurve.io, kurvepools.kurve.io, kurvevolumes.kurve.io,
                        kurveschedules.kurve.io, kurverestores.kurve.io]
  validations:
    - expression: "false"
      reason: Forbidden
      message: a KurveCluster still exists, and nothing was removed — see docs/operate/uninstall.md
      messageExpression: >-
        'removing Kurve has to wait until KurveCluster ' + params.metadata.name + ' is gone, and nothing was removed — ' +
        (has(params.metadata.deletionTimestamp)
        ? 'the cluster is being deleted; `kubectl get kurveclusters` shows what it waits for. Repeat this command afterwards.'
        : request.operation == 'CREATE' && (request.userInfo.username.contains('argocd') || object.metadata.?annotations[?'argocd.argoproj.io/tracking-id'].hasValue())
        ? 'to delete only the Application, and keep Kurve and its volumes, remove all finalizers of the Application; see docs/start/argocd.md.'
        : (request.operation == 'CREATE' ? 'to keep Kurve, run `helm rollback {{ .Release.Name }} {{ .Release.Revision }} --namespace {{ .Release.Namespace }}`; to remove only the operator and the CSI driver, add --no-hooks; ' : '') +
        'only if you no longer need any of its volumes, delete the pods and claims that use it, then run `kubectl delete kurvecluster ' + params.metadata.name + '`. Repeat this command afterwards.')
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: kurve-uninstall-order}
spec:
  policyName: kurve-uninstall-order
  validationActions: [Deny]
  paramRef: {selector: {}, parameterNotFoundAction: Allow}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: kurve-uninstall
  namespace: {{ .Release.Namespace }}
  annotations:
    helm.sh/hook: pre-delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded

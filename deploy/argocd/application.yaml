# Installs Kurve and one cluster. Replace the words in capitals; see docs/start/argocd.md.
# That page also shows how to delete the Application and keep Kurve running.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: kurve
  namespace: argocd
spec:
  project: default
  source:
    repoURL: YOUR_REPOSITORY
    targetRevision: YOUR_TAG
    path: charts/kurve
    helm:
      releaseName: kurve
      valuesObject:
        imageRepository: YOUR_REGISTRY/kurve
        networkPolicy: {enabled: true}
        cluster:
          spec:
            tls: {mode: Required}
            chunkservers:
              # Kurve formats every empty disk that matches.
              devices: [{byId: "nvme-YOUR_MODEL_*"}]
  destination:
    server: https://kubernetes.default.svc
    namespace: kurve-system
  syncPolicy:
    # No automatic pruning: a wrong path or revision must not remove the CSI driver or the resource definitions.
    automated: {prune: false, selfHeal: true}
    syncOptions: [CreateNamespace=true]
    managedNamespaceMetadata:
      labels: {pod-security.kubernetes.io/enforce: privileged}

# The API server logs each request of the operator once, for audit.sh.
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived, ResponseStarted]
rules:
  - level: Metadata
    users: ["system:serviceaccount:kurve-system:kurve-operator"]

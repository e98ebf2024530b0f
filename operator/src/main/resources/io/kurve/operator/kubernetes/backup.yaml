apiVersion: batch/v1
kind: Job
metadata:
  labels: {kurve.io/cluster: "${cluster}"}
spec:
  backoffLimit: 2
  # A drained node is no failure of the command.
  podFailurePolicy:
    rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget, status: "True"}]}]
  template:
    metadata:
      # With this label, a pod that has ended would count against the cluster's health.
      labels: {kurve.io/cluster: null}
    spec:
      restartPolicy: Never
      # A backup must not preempt the applications.
      priorityClassName: null
      containers:
        - name: kurve
          args: "${arguments}"
          env:
            - {name: KURVE_CLUSTER_ID, value: "${clusterId}"}
            - {name: KURVE_MDS, value: "${mds}"}
          resources:
            requests: {cpu: 50m, memory: 256Mi}

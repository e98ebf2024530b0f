# For servers of which a majority, or one, must be left when a node or a zone goes.
spec:
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels: {kurve.io/cluster: "${cluster}", kurve.io/role: "${role}"}
  topologySpreadConstraints:
    - maxSkew: 1
      topologyKey: "${domainLabel}"
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels: {kurve.io/cluster: "${cluster}", kurve.io/role: "${role}"}

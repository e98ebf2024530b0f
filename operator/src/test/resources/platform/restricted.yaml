networkPolicy:
  metricsFrom:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: observability}}
      podSelector: {matchLabels: {app: prometheus}}
  clientsFrom:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: databases}}
  nodeCidrs: [192.0.2.0/28]
  egress:
    - to: [{ipBlock: {cidr: 198.51.100.10/32}}]
      ports: [{port: 9000, protocol: TCP}]
    - to: [{ipBlock: {cidr: 198.51.100.20/32}}]
      ports: [{port: 2379, protocol: TCP}]
    - to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: observability}}}]
      ports: [{port: 4318, protocol: TCP}]

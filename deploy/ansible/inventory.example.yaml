# Copy this file, and replace the words in capitals. See docs/start/ansible.md.
all:
  children:
    # Every node that runs pods with Kurve volumes or has disks for Kurve.
    kurve_nodes:
      hosts:
        NODE1:
        NODE2:
        NODE3:
  vars:
    # The cluster of these nodes, from `kubectl config get-contexts`.
    kurve_context: YOUR_CONTEXT
    # The chart's values.
    kurve_values:
      imageRepository: YOUR_REGISTRY/kurve
      networkPolicy: {enabled: true}
      cluster:
        spec:
          tls: {mode: Required}
          chunkservers:
            # Kurve formats every empty disk that matches.
            devices: [{byId: "nvme-YOUR_MODEL_*"}]

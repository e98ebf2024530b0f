# For a Prometheus without its operator. The chart's PodMonitor takes its relabelings from here.
scrape_configs:
  - job_name: kurve
    scrape_interval: 30s
    kubernetes_sd_configs:
      - role: pod
        namespaces: {names: [kurve-system]}
    relabel_configs:
      - source_labels: [__meta_kubernetes_pod_label_app_kubernetes_io_name, __meta_kubernetes_pod_container_port_name, __meta_kubernetes_pod_phase]
        regex: kurve;metrics;(Pending|Running|Unknown)
        action: keep
      - {source_labels: [__meta_kubernetes_pod_label_kurve_io_cluster], target_label: kurve_cluster}
      # The chart's pods have a component, and the pods of a cluster have a role.
      - {source_labels: [__meta_kubernetes_pod_label_app_kubernetes_io_component], target_label: kurve_role}
      - {source_labels: [__meta_kubernetes_pod_label_kurve_io_role], regex: (.+), target_label: kurve_role}
      - {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: pod}
      - {source_labels: [__meta_kubernetes_pod_node_name], target_label: node}

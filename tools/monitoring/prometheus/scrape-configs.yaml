# Made by `npm run generate` from tools/monitoring/.
scrape_configs:
  - job_name: validator-swarm
    kubernetes_sd_configs:
      - role: pod
        selectors:
          - role: pod
            label: app.kubernetes.io/name=validator-swarm
    relabel_configs:
      - source_labels:
          - __meta_kubernetes_pod_container_port_name
        regex: metrics
        action: keep
      - source_labels:
          - __meta_kubernetes_namespace
        target_label: namespace
      - source_labels:
          - __meta_kubernetes_pod_name
        target_label: pod
      - source_labels:
          - __meta_kubernetes_namespace
          - __meta_kubernetes_pod_label_app_kubernetes_io_instance
        separator: /
        target_label: swarm
      - source_labels:
          - __meta_kubernetes_pod_label_validatorswarm_io_gateway_group
        target_label: gateway_group
  - job_name: validator-swarm-operator
    kubernetes_sd_configs:
      - role: pod
        selectors:
          - role: pod
            label: app.kubernetes.io/name=validator-swarm-operator
    relabel_configs:
      - source_labels:
          - __meta_kubernetes_pod_container_port_name
        regex: health
        action: keep
      - source_labels:
          - __meta_kubernetes_namespace
        target_label: namespace
      - source_labels:
          - __meta_kubernetes_pod_name
        target_label: pod

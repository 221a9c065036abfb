# Configuration of the Prometheus adapter, which gives Prometheus' metrics to autoscalers. With the adapter's Helm chart put
# the rules under `rules.external`. manifests/autoscaling.yaml uses these metrics. Each covers a whole namespace, so give
# a swarm with autoscalers its own.
externalRules:
  # Files that gateways are receiving and judging. Each gateway takes 32.
  - seriesQuery: gateway_files_in_flight
    resources: &swarms
      overrides:
        namespace: { resource: namespace }
    metricsQuery: sum(<<.Series>>{<<.LabelMatchers>>})
  # Files that wait for their block. Each gateway has 20,000 places.
  - seriesQuery: gateway_files_waiting
    resources: *swarms
    metricsQuery: sum(<<.Series>>{<<.LabelMatchers>>})
  # Queue depth: the payments that wait for a block, at the validator that holds most.
  - seriesQuery: ingress_queue_payments
    resources: *swarms
    metricsQuery: max(<<.Series>>{<<.LabelMatchers>>})

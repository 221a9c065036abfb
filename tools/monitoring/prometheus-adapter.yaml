# Configuration of the Prometheus adapter, which gives Prometheus' metrics to autoscalers. With the adapter's Helm chart put
# the rules under `rules.external`. manifests/autoscaling.yaml uses these metrics.
externalRules:
  # Files that gateways read, or that wait for acceptance by validators. Each gateway accepts 32.
  - seriesQuery: gateway_files_in_flight
    resources: &swarms
      overrides:
        namespace: { resource: namespace }
    metricsQuery: sum(<<.Series>>{<<.LabelMatchers>>})
  # An example of a metric of your own.
  - seriesQuery: settlement_institutions_online
    resources: *swarms
    metricsQuery: max(<<.Series>>{<<.LabelMatchers>>})

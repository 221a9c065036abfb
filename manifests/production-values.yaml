# Values of the operator's chart for production.yaml. charts/validator-swarm/values.yaml documents all of them.
image:
  repository: registry.bank.example/validator-swarm
# Alerts and dashboards. They need the Prometheus Operator.
monitoring:
  enabled: true
  runbooks: https://docs.bank.example/runbooks
# Whoever may edit a swarm can send its data only to these places. The API server rejects a manifest that names others.
editorPolicy:
  outgoingEndpoints:
    - http://proxy.bank.example:3128
    - https://sts.bank.example
  buckets:
    - https://s3.eu-central.bank.example/bank-settlement-checkpoints
    - https://s3.eu-central.bank.example/bank-settlement-archive
    - https://s3.eu-central.bank.example/bank-settlement-keys
    - https://s3.eu-west.bank.example/bank-settlement-archive-2
    - https://s3.eu-west.bank.example/bank-settlement-keys-2
    - EU:https://s3.eu-central.bank.example/bank-settlement-archive-eu
    - EU:https://s3.eu-central.bank.example/bank-settlement-keys-eu
    - EU:https://s3.eu-west.bank.example/bank-settlement-archive-eu-2
    - EU:https://s3.eu-west.bank.example/bank-settlement-keys-eu-2

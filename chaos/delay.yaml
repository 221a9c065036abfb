# Adds 150 ms of latency in each direction between one region and all others.
apiVersion: chaos-mesh.org/v1alpha1
kind: NetworkChaos
metadata:
  name: delay
  annotations:
    validatorswarm.io/hypothesis: >-
      The nearest quorum determines the pace of commits, the farthest region that of settlement. Timeouts adapt to the
      distance, and no region is degraded.
    validatorswarm.io/symptom: round-trip +150ms
    validatorswarm.io/commit-gap: 5s
    validatorswarm.io/settlement-gap: 30s
    validatorswarm.io/recovery: 90s
spec:
  action: delay
  direction: both
  mode: all
  selector:
    labelSelectors: { app.kubernetes.io/instance: quickstart, validatorswarm.io/region: ap-south }
  target:
    mode: all
    selector:
      labelSelectors: { app.kubernetes.io/instance: quickstart, app.kubernetes.io/component: validator }
      expressionSelectors:
        - { key: validatorswarm.io/region, operator: NotIn, values: [ap-south] }
  delay: { latency: 150ms }
  duration: 20s

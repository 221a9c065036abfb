# A region is cut off from all others, in both directions.
apiVersion: chaos-mesh.org/v1alpha1
kind: NetworkChaos
metadata:
  name: region-partition
  annotations:
    validatorswarm.io/hypothesis: >-
      Any region may be lost. The other three continue to commit. Settlement waits for the lost region until a quorum
      degrades it, and requires it again once it is back.
    validatorswarm.io/symptom: region-degraded
    validatorswarm.io/commit-gap: 5s
    validatorswarm.io/settlement-gap: 30s
    validatorswarm.io/recovery: 90s
spec:
  action: partition
  direction: both
  mode: all
  selector:
    labelSelectors: { app.kubernetes.io/instance: quickstart, validatorswarm.io/region: us-east }
  target:
    mode: all
    selector:
      labelSelectors: { app.kubernetes.io/instance: quickstart, app.kubernetes.io/component: validator }
      expressionSelectors:
        - { key: validatorswarm.io/region, operator: NotIn, values: [us-east] }
  duration: 20s

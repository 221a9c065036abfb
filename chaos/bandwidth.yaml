# A region's outgoing bandwidth drops to 8 KiB a second, which the runner's own payments fill.
apiVersion: chaos-mesh.org/v1alpha1
kind: NetworkChaos
metadata:
  name: bandwidth
  annotations:
    validatorswarm.io/hypothesis: >-
      A region whose links are full is no worse than a lost one: the others do not wait for it, and it catches up.
    validatorswarm.io/symptom: round-trip +200ms
    validatorswarm.io/commit-gap: 5s
    validatorswarm.io/settlement-gap: 30s
    validatorswarm.io/recovery: 90s
spec:
  action: bandwidth
  direction: to
  mode: all
  selector:
    labelSelectors: { app.kubernetes.io/instance: quickstart, validatorswarm.io/region: us-east }
  target:
    mode: all
    selector:
      labelSelectors: { app.kubernetes.io/instance: quickstart, app.kubernetes.io/component: validator }
      expressionSelectors:
        - { key: validatorswarm.io/region, operator: NotIn, values: [us-east] }
  bandwidth: { rate: 8kbps, limit: 65536, buffer: 4096 }
  duration: 20s

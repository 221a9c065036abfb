# A region's outgoing bandwidth drops to 1 KiB a second, less than the runner's light load needs.
apiVersion: chaos-mesh.org/v1alpha1
kind: NetworkChaos
metadata:
  name: bandwidth
  annotations:
    validatorswarm.io/hypothesis: >-
      A region whose links are full is no worse than a lost one: the others do not wait for it, and it catches up.
    validatorswarm.io/symptom: round-trip +200ms or peer-unreachable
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
  bandwidth: { rate: 1kbps, limit: 65536, buffer: 4096 }
  duration: 20s

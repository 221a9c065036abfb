# A region receives everything and cannot send: a broken return route, or a firewall rule in one direction.
apiVersion: chaos-mesh.org/v1alpha1
kind: NetworkChaos
metadata:
  name: one-way-partition
  annotations:
    validatorswarm.io/hypothesis: >-
      A member that can only receive is no worse than a lost one: no view waits for it longer than its timeout, and the
      messages that it could not send do no harm later.
    validatorswarm.io/symptom: peer-unreachable
    validatorswarm.io/commit-gap: 5s
    validatorswarm.io/settlement-gap: 30s
    validatorswarm.io/recovery: 90s
spec:
  action: partition
  direction: to
  mode: all
  selector:
    labelSelectors: { app.kubernetes.io/instance: quickstart, validatorswarm.io/region: ap-south }
  target:
    mode: all
    selector:
      labelSelectors: { app.kubernetes.io/instance: quickstart, app.kubernetes.io/component: validator }
      expressionSelectors:
        - { key: validatorswarm.io/region, operator: NotIn, values: [ap-south] }
  duration: 20s

# Two regions cannot reach each other, but both reach all others.
apiVersion: chaos-mesh.org/v1alpha1
kind: NetworkChaos
metadata:
  name: partial-partition
  annotations:
    validatorswarm.io/hypothesis: >-
      Members that reach both sides forward votes and batches: commits continue, and no region is degraded permanently.
    validatorswarm.io/symptom: peer-unreachable
    validatorswarm.io/commit-gap: 5s
    validatorswarm.io/settlement-gap: 30s
    validatorswarm.io/recovery: 90s
spec:
  action: partition
  direction: both
  mode: all
  selector:
    labelSelectors: { app.kubernetes.io/instance: quickstart, validatorswarm.io/region: eu-west }
  target:
    mode: all
    selector:
      labelSelectors: { app.kubernetes.io/instance: quickstart, validatorswarm.io/region: eu-north }
  duration: 20s

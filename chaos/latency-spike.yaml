# Every link between validators suddenly takes 400 ms longer in each direction.
apiVersion: chaos-mesh.org/v1alpha1
kind: NetworkChaos
metadata:
  name: latency-spike
  annotations:
    validatorswarm.io/hypothesis: >-
      No quorum is near any more. Timeouts grow with the round trips, and commits slow down but do not stop.
    validatorswarm.io/symptom: round-trip +400ms
    validatorswarm.io/commit-gap: 5s
    validatorswarm.io/settlement-gap: 30s
    validatorswarm.io/recovery: 90s
spec:
  action: delay
  direction: to
  mode: all
  selector:
    labelSelectors: { app.kubernetes.io/instance: quickstart, app.kubernetes.io/component: validator }
  target:
    mode: all
    selector:
      labelSelectors: { app.kubernetes.io/instance: quickstart, app.kubernetes.io/component: validator }
  delay: { latency: 400ms }
  duration: 15s

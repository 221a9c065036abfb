# A validator's clock jumps ten minutes ahead, and back.
apiVersion: chaos-mesh.org/v1alpha1
kind: TimeChaos
metadata:
  name: clock-skew
  annotations:
    validatorswarm.io/hypothesis: >-
      Blocks contain times from validators' clocks. A validator whose clock jumped ahead goes on by the time from before,
      and no block has a time that a quorum does not accept.
    validatorswarm.io/symptom: clock-step
    validatorswarm.io/commit-gap: 5s
    validatorswarm.io/settlement-gap: 30s
    validatorswarm.io/recovery: 90s
spec:
  timeOffset: 10m
  clockIds: [CLOCK_REALTIME]
  containerNames: [validator]
  mode: all
  selector:
    labelSelectors: { app.kubernetes.io/instance: quickstart, validatorswarm.io/region: ap-south }
  duration: 20s

# A validator shares its cores with two busy loops.
apiVersion: chaos-mesh.org/v1alpha1
kind: StressChaos
metadata:
  name: cpu-stress
  annotations:
    validatorswarm.io/hypothesis: >-
      A slow leader delays only its own views, and safety is not affected; the others do not wait for the slowest.
    validatorswarm.io/symptom: cpu +300m
    validatorswarm.io/commit-gap: 5s
    validatorswarm.io/settlement-gap: 30s
    validatorswarm.io/recovery: 90s
spec:
  stressors:
    cpu: { workers: 2, load: 100 }
  containerNames: [validator]
  mode: all
  selector:
    labelSelectors: { app.kubernetes.io/instance: quickstart, validatorswarm.io/region: eu-west }
  # The metrics API may report only once a minute.
  duration: 90s

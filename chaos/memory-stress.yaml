# Another process uses up the memory of a validator's container.
apiVersion: chaos-mesh.org/v1alpha1
kind: StressChaos
metadata:
  name: memory-stress
  annotations:
    validatorswarm.io/hypothesis: >-
      At worst the container is killed for its memory usage, and the swarm survives a killed validator.
    validatorswarm.io/symptom: memory +256Mi or restarts +1
    validatorswarm.io/commit-gap: 5s
    validatorswarm.io/settlement-gap: 30s
    validatorswarm.io/recovery: 90s
spec:
  stressors:
    memory: { workers: 1, size: 512MB }
  containerNames: [validator]
  mode: all
  selector:
    labelSelectors: { app.kubernetes.io/instance: quickstart, validatorswarm.io/region: eu-west }
  # The metrics API may report only once a minute.
  duration: 90s

# The pod of a random validator is deleted without grace. The operator recreates it on the same volume.
apiVersion: chaos-mesh.org/v1alpha1
kind: PodChaos
metadata:
  name: pod-kill
  annotations:
    validatorswarm.io/hypothesis: >-
      Payments go on, and none is lost. The validator comes back with its keys, and remembers all that it signed.
    validatorswarm.io/symptom: restarts +1
    validatorswarm.io/commit-gap: 5s
    validatorswarm.io/settlement-gap: 30s
    validatorswarm.io/recovery: 90s
spec:
  action: pod-kill
  gracePeriod: 0
  mode: one
  selector:
    labelSelectors: { app.kubernetes.io/instance: quickstart, app.kubernetes.io/component: validator }

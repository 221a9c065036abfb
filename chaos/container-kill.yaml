# The process of a random validator is killed; its pod stays and restarts it.
apiVersion: chaos-mesh.org/v1alpha1
kind: PodChaos
metadata:
  name: container-kill
  annotations:
    validatorswarm.io/hypothesis: >-
      Everything is durable before it is sent: a process may end at any instruction without contradicting its votes.
    validatorswarm.io/symptom: restarts +1
    validatorswarm.io/commit-gap: 5s
    validatorswarm.io/settlement-gap: 30s
    validatorswarm.io/recovery: 90s
spec:
  action: container-kill
  containerNames: [validator]
  mode: one
  selector:
    labelSelectors: { app.kubernetes.io/instance: quickstart, app.kubernetes.io/component: validator }

# The validators of the primary region stop for a while. The runner replaces `Primary` by the region with that role.
apiVersion: chaos-mesh.org/v1alpha1
kind: PodChaos
metadata:
  name: primary-loss
  annotations:
    validatorswarm.io/hypothesis: >-
      The other regions take over the ordering of payments without losing one, and the primary returns by itself.
    validatorswarm.io/symptom: peer-disconnected or peer-unreachable
    validatorswarm.io/commit-gap: 5s
    validatorswarm.io/settlement-gap: 30s
    validatorswarm.io/recovery: 90s
spec:
  action: pod-failure
  mode: all
  selector:
    labelSelectors: { app.kubernetes.io/instance: quickstart, validatorswarm.io/region: Primary }
  duration: 30s

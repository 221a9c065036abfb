# A region's validators stop for a while, and restarts do not help.
apiVersion: chaos-mesh.org/v1alpha1
kind: PodChaos
metadata:
  name: pod-failure
  annotations:
    validatorswarm.io/hypothesis: >-
      A region that does not come back is degraded by a quorum's proof, and settlement continues without it until it is
      back.
    validatorswarm.io/symptom: peer-disconnected or peer-unreachable
    validatorswarm.io/commit-gap: 5s
    validatorswarm.io/settlement-gap: 30s
    validatorswarm.io/recovery: 90s
spec:
  action: pod-failure
  mode: all
  selector:
    labelSelectors: { app.kubernetes.io/instance: quickstart, validatorswarm.io/region: ap-south }
  duration: 30s

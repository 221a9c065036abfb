# One region has high latency while a validator of another region is killed.
apiVersion: chaos-mesh.org/v1alpha1
kind: Workflow
metadata:
  name: far-and-dead
  annotations:
    validatorswarm.io/hypothesis: >-
      While one region is dead, every quorum needs the far one: commits slow down to its pace, and nothing stops.
    validatorswarm.io/symptom: round-trip +100ms, restarts +1
    validatorswarm.io/commit-gap: 5s
    validatorswarm.io/settlement-gap: 30s
    validatorswarm.io/recovery: 90s
spec:
  entry: both
  templates:
    - name: both
      templateType: Parallel
      children: [far, dead]
    - name: far
      templateType: NetworkChaos
      deadline: 25s
      networkChaos:
        action: delay
        direction: both
        delay: { latency: 100ms }
        mode: all
        selector:
          labelSelectors: { app.kubernetes.io/instance: quickstart, validatorswarm.io/region: ap-south }
        target:
          mode: all
          selector:
            labelSelectors: { app.kubernetes.io/instance: quickstart, app.kubernetes.io/component: validator }
            expressionSelectors:
              - { key: validatorswarm.io/region, operator: NotIn, values: [ap-south] }
    - name: dead
      templateType: Serial
      children: [settle-in, kill]
    - name: settle-in
      templateType: Suspend
      deadline: 5s
    - name: kill
      templateType: PodChaos
      deadline: 5s
      podChaos:
        action: container-kill
        containerNames: [validator]
        mode: all
        selector:
          labelSelectors: { app.kubernetes.io/instance: quickstart, validatorswarm.io/region: eu-west }

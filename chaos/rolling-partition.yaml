# Regions are partitioned one at a time, with a pause for each to recover.
apiVersion: chaos-mesh.org/v1alpha1
kind: Workflow
metadata:
  name: rolling-partition
  annotations:
    validatorswarm.io/hypothesis: >-
      Every loss is survived like the first: a region that is back is required again before the next one is cut off.
    validatorswarm.io/symptom: region-degraded
    validatorswarm.io/commit-gap: 5s
    validatorswarm.io/settlement-gap: 30s
    validatorswarm.io/recovery: 90s
spec:
  entry: regions
  templates:
    - name: regions
      templateType: Serial
      children: [lose-us-east, pause, lose-ap-south]
    - name: pause
      templateType: Suspend
      deadline: 20s
    - name: lose-us-east
      templateType: NetworkChaos
      deadline: 15s
      networkChaos:
        action: partition
        direction: both
        mode: all
        selector:
          labelSelectors: { app.kubernetes.io/instance: quickstart, validatorswarm.io/region: us-east }
        target:
          mode: all
          selector:
            labelSelectors: { app.kubernetes.io/instance: quickstart, app.kubernetes.io/component: validator }
            expressionSelectors:
              - { key: validatorswarm.io/region, operator: NotIn, values: [us-east] }
    - name: lose-ap-south
      templateType: NetworkChaos
      deadline: 15s
      networkChaos:
        action: partition
        direction: both
        mode: all
        selector:
          labelSelectors: { app.kubernetes.io/instance: quickstart, validatorswarm.io/region: ap-south }
        target:
          mode: all
          selector:
            labelSelectors: { app.kubernetes.io/instance: quickstart, app.kubernetes.io/component: validator }
            expressionSelectors:
              - { key: validatorswarm.io/region, operator: NotIn, values: [ap-south] }

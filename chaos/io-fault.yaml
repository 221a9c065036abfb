# Every write to a validator's volume fails with EIO (errno 5).
apiVersion: chaos-mesh.org/v1alpha1
kind: IOChaos
metadata:
  name: io-fault
  annotations:
    validatorswarm.io/hypothesis: >-
      A validator signs nothing that it cannot make durable. It stops voting, reports that, and continues by itself when
      its volume works again.
    validatorswarm.io/symptom: disk-fault
    validatorswarm.io/commit-gap: 5s
    validatorswarm.io/settlement-gap: 30s
    validatorswarm.io/recovery: 90s
spec:
  action: fault
  errno: 5
  percent: 100
  methods: [write]
  volumePath: /var/lib/swarm/data
  containerNames: [validator]
  mode: all
  selector:
    labelSelectors: { app.kubernetes.io/instance: quickstart, validatorswarm.io/region: us-east }
  duration: 20s

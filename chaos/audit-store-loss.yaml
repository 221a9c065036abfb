# The archive's volume fails every read and write with EIO (errno 5). It needs `spec.archive.destination.pvc`.
apiVersion: chaos-mesh.org/v1alpha1
kind: IOChaos
metadata:
  name: audit-store-loss
  annotations:
    validatorswarm.io/hypothesis: >-
      Payments do not wait for the archive. The archiver reports the failure, and continues by itself when its store is
      back.
    validatorswarm.io/symptom: archive-failed
    validatorswarm.io/commit-gap: 5s
    validatorswarm.io/settlement-gap: 30s
    validatorswarm.io/recovery: 90s
spec:
  action: fault
  errno: 5
  percent: 100
  methods: [read, write]
  volumePath: /var/lib/swarm/data
  containerNames: [archiver]
  mode: all
  selector:
    labelSelectors: { app.kubernetes.io/instance: quickstart, app.kubernetes.io/component: archiver }
  # Longer than the default of `spec.archive.intervalSeconds`.
  duration: 70s

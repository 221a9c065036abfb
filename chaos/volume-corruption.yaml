# Bytes change in the log of a running validator. The damage stays, so the seat gets a new identity and volume.
apiVersion: chaos-mesh.org/v1alpha1
kind: IOChaos
metadata:
  name: volume-corruption
  annotations:
    validatorswarm.io/hypothesis: >-
      The validator finds the damage by itself. Payments go on, and a successor takes its seat with the others' state
      root.
    validatorswarm.io/symptom: storage-corrupt
    validatorswarm.io/commit-gap: 5s
    validatorswarm.io/settlement-gap: 30s
    validatorswarm.io/recovery: 90s
spec:
  action: mistake
  mistake: { filling: random, maxOccurrences: 4, maxLength: 16 }
  methods: [write]
  volumePath: /var/lib/swarm/data
  path: /var/lib/swarm/data/log/*.log
  containerNames: [validator]
  mode: one
  selector:
    labelSelectors: { app.kubernetes.io/instance: quickstart, app.kubernetes.io/component: validator }
  duration: 45s

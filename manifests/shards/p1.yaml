# A shard of hub.yaml. It copies banks, accounts and governors from there, once the hub's governance opens the link.
apiVersion: validatorswarm.io/v1alpha1
kind: ValidatorSwarm
metadata:
  name: p1
spec:
  links:
    - { name: p1, hub: { swarm: hub } }
  replicas: 4
  regions:
    - { name: here, weight: 4 }
  gateway:
    replicas: 0
  archive:
    destination: { pvc: {} }
    intervalSeconds: 10
    auditGigabytes: 3

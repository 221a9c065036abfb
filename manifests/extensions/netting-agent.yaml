# The agent of the netting group "retail" (docs/operations/netting.md).
# Each member's swarm also needs `gateway: { netting: {} }` (docs/integration/netting.md).
apiVersion: validatorswarm.io/v1alpha1
kind: NettingAgent
metadata:
  name: retail
spec:
  swarm: quickstart
  group: retail
  keySecret: retail-agent
  cycleSeconds: 10
  # With the keys of a ceremony, cycles also settle while a member is down.
  # provingKeysClaim: retail-proving-keys
  # For members at other sites.
  # serviceType: LoadBalancer
  podTemplate:
    resources:
      requests: { cpu: 500m, memory: 1Gi }

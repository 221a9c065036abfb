# Adds the agent of the netting group "retail" to a swarm (docs/operations/netting.md):
#   kubectl patch validatorswarm quickstart --type merge --patch-file manifests/patches/netting-agent.yaml
spec:
  # At each member's site (docs/integration/netting.md).
  gateway:
    netting: {}
  nettingAgents:
    - group: retail
      keySecret: retail-agent
      cycleSeconds: 10
      # With the keys of a ceremony, cycles also settle while a member is down.
      # provingKeysClaim: retail-proving-keys
      # For members at other sites.
      # serviceType: LoadBalancer
      podTemplate:
        resources:
          requests: { cpu: 500m, memory: 1Gi }

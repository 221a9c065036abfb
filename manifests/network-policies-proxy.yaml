# Lets pods reach the proxy of `spec.outgoing`. Apply it with network-policies.yaml, after you have put in the proxy's
# address and port. The proxy is then the only way out.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: swarm-proxy
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: validator-swarm }
    matchExpressions:
      - { key: app.kubernetes.io/component, operator: In, values: [validator, gateway, group-gateway, green-gateway, netting-writer, archiver, checkpoint] }
  policyTypes: [Egress]
  egress:
    - ports: [{ port: 3128, protocol: TCP }]
      to: [{ ipBlock: { cidr: 192.0.2.10/32 } }]

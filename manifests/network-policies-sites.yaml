# A site needs these beside network-policies.yaml, which alone cuts it off from the other sites. They allow any address,
# because sites join and move. To restrict that, add `to` with an `ipBlock` for each site, and keep it current.
# Add the ports that other sites announce, if they are not the defaults.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: sites-validators
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: validator-swarm, app.kubernetes.io/component: validator } }
  policyTypes: [Egress]
  egress:
    - ports: [{ port: 7100, protocol: TCP }]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: sites-clients
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: validator-swarm }
    matchExpressions: [{ key: app.kubernetes.io/component, operator: In, values: [gateway, group-gateway, green-gateway, netting-writer, archiver, netting-agent] }]
  policyTypes: [Egress]
  egress:
    - ports: [{ port: 7101, protocol: TCP }]
    # Netting agents.
    - ports: [{ port: 7103, protocol: TCP }]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: sites-operator
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: validator-swarm-operator } }
  policyTypes: [Egress]
  egress:
    - ports: [{ port: 7101, protocol: TCP }]

# Lets archivers and checkpoint pods reach an object store without a proxy. Apply it with network-policies.yaml.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: swarm-object-store
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: validator-swarm }
    matchExpressions: [{ key: app.kubernetes.io/component, operator: In, values: [checkpoint, archiver] }]
  policyTypes: [Egress]
  egress:
    - ports: [{ port: 443, protocol: TCP }]

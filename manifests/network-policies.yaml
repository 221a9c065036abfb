# Policies for a namespace of swarms: pods get only the connections that they need. The operator itself creates the policies
# for access to validators and to itself; docs/operations/operator.md lists every connection. Add `from` and `to` to restrict further.
# For buckets, apply network-policies-proxy.yaml or network-policies-direct.yaml with it.
# At one of several sites, apply network-policies-sites.yaml with it.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: nothing
spec:
  podSelector: {}
  policyTypes: [Ingress, Egress]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: swarm-names
spec:
  podSelector:
    matchExpressions: [{ key: app.kubernetes.io/name, operator: In, values: [validator-swarm, validator-swarm-operator] }]
  policyTypes: [Egress]
  egress:
    # Cluster DNS only. It runs in pods of any namespace (port 5353 on OpenShift) or on the nodes.
    - ports:
        - { port: 53, protocol: UDP }
        - { port: 53, protocol: TCP }
        - { port: 5353, protocol: UDP }
        - { port: 5353, protocol: TCP }
      to:
        - namespaceSelector: {}
        - ipBlock: { cidr: 10.0.0.0/8 }
        - ipBlock: { cidr: 172.16.0.0/12 }
        - ipBlock: { cidr: 192.168.0.0/16 }
        - ipBlock: { cidr: 169.254.0.0/16 }
        - ipBlock: { cidr: "fc00::/7" }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: swarm-validators
spec:
  podSelector: &validators { matchLabels: { app.kubernetes.io/name: validator-swarm, app.kubernetes.io/component: validator } }
  policyTypes: [Egress]
  # With a wrapping key in KMS, add port 443 of KMS and STS. Otherwise no validator starts again.
  egress:
    # Port of `exposure.port`.
    - ports: [{ port: 7100, protocol: TCP }]
      to: [{ podSelector: *validators }]
    # Port and namespace of `monitoring.tracing.endpoint`.
    - ports: [{ port: 4318, protocol: TCP }]
      to: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } } }]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: swarm-gateway-clients
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: validator-swarm }
    matchExpressions: [{ key: app.kubernetes.io/component, operator: In, values: [gateway, group-gateway, green-gateway] }]
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: clients, protocol: TCP }, { port: grpc, protocol: TCP }]
    # Metrics have each bank's volume and sanctions refusals. Name the namespaces of Prometheus and of the operator.
    - ports: [{ port: metrics, protocol: TCP }]
      from:
        - namespaceSelector:
            matchExpressions: [{ key: kubernetes.io/metadata.name, operator: In, values: [monitoring, validator-swarm-system] }]
        - podSelector: { matchLabels: { app.kubernetes.io/name: validator-swarm-operator } }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: swarm-netting-writers
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: validator-swarm, app.kubernetes.io/component: netting-writer } }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: writer, protocol: TCP }]
      from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: validator-swarm }
            matchExpressions: [{ key: app.kubernetes.io/component, operator: In, values: [gateway, group-gateway, green-gateway] }]
    # Namespace of Prometheus.
    - ports: [{ port: metrics, protocol: TCP }]
      from: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } } }]
---
# A separate policy, because kube-router (and so k3s) mixes up incoming and outgoing rules within one policy.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: swarm-gateways
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: validator-swarm }
    matchExpressions: [{ key: app.kubernetes.io/component, operator: In, values: [gateway, group-gateway, green-gateway, netting-writer] }]
  policyTypes: [Egress]
  egress:
    - ports: [{ port: 7101, protocol: TCP }]
      to: [{ podSelector: { matchLabels: { app.kubernetes.io/name: validator-swarm, app.kubernetes.io/component: netting-writer } } }]
    - ports: [{ port: 7101, protocol: TCP }]
      to: [{ podSelector: { matchLabels: { app.kubernetes.io/name: validator-swarm, app.kubernetes.io/component: validator } } }]
    - ports: [{ port: 7101, protocol: TCP }]
      to: [{ podSelector: { matchLabels: { app.kubernetes.io/name: validator-swarm, app.kubernetes.io/component: archiver } } }]
    # Port of a NettingAgent's `spec.port`.
    - ports: [{ port: 7103, protocol: TCP }]
      to: [{ podSelector: { matchLabels: { app.kubernetes.io/name: validator-swarm, app.kubernetes.io/component: netting-agent } } }]
    # Without a proxy, add the servers of the banks' revocation lists. Otherwise those banks' callers get 503.
    # Port and namespace of `screening.url`.
    - ports: [{ port: 8443, protocol: TCP }]
      to: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: screening } } }]
    - ports: [{ port: 4318, protocol: TCP }]
      to: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } } }]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: swarm-checkpoints
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: validator-swarm }
    matchExpressions: [{ key: app.kubernetes.io/component, operator: In, values: [checkpoint, archiver] }]
  policyTypes: [Egress]
  egress:
    - ports: [{ port: 7101, protocol: TCP }]
      to: [{ podSelector: { matchLabels: { app.kubernetes.io/name: validator-swarm, app.kubernetes.io/component: validator } } }]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: swarm-archivers
spec:
  podSelector: &archivers { matchLabels: { app.kubernetes.io/name: validator-swarm, app.kubernetes.io/component: archiver } }
  policyTypes: [Egress]
  egress:
    # After a restore, a zone's archiver fetches the blocks that it lacks from the main one.
    - ports: [{ port: 7101, protocol: TCP }]
      to: [{ podSelector: *archivers }]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: swarm-exporters
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: validator-swarm, app.kubernetes.io/component: exporter } }
  policyTypes: [Ingress, Egress]
  ingress:
    # Status for the operator, and metrics.
    - ports: [{ port: 7102, protocol: TCP }]
  egress:
    - ports: [{ port: 7101, protocol: TCP }]
      to: [{ podSelector: { matchLabels: { app.kubernetes.io/name: validator-swarm } } }]
    # PostgreSQL, Kafka with TLS, and a Fabric peer. Narrow this to your sinks.
    - ports: [{ port: 5432, protocol: TCP }, { port: 9093, protocol: TCP }, { port: 7051, protocol: TCP }]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: swarm-relayers
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: validator-swarm, app.kubernetes.io/component: relayer } }
  policyTypes: [Ingress, Egress]
  ingress:
    # Status for the operator, and metrics.
    - ports: [{ port: 7102, protocol: TCP }]
  egress:
    - ports: [{ port: 7101, protocol: TCP }]
      to: [{ podSelector: { matchLabels: { app.kubernetes.io/name: validator-swarm, app.kubernetes.io/component: validator } } }]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: swarm-netting-agents
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: validator-swarm, app.kubernetes.io/component: netting-agent } }
  policyTypes: [Ingress, Egress]
  ingress:
    # Metrics; members and the auditor.
    - ports: [{ port: 7102, protocol: TCP }, { port: 7103, protocol: TCP }]
  egress:
    - ports: [{ port: 7101, protocol: TCP }]
      to: [{ podSelector: { matchLabels: { app.kubernetes.io/name: validator-swarm, app.kubernetes.io/component: validator } } }]
---
# For an operator that runs in this namespace as well.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: swarm-operator
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: validator-swarm-operator } }
  policyTypes: [Egress]
  egress:
    - ports: [{ port: 7101, protocol: TCP }, { port: 7102, protocol: TCP }]
      to: [{ podSelector: { matchLabels: { app.kubernetes.io/name: validator-swarm, app.kubernetes.io/component: validator } } }]
    - ports: [{ port: 7102, protocol: TCP }]
      to: [{ podSelector: { matchLabels: { app.kubernetes.io/name: validator-swarm, app.kubernetes.io/component: exporter } } }]
    - ports: [{ port: 7102, protocol: TCP }]
      to: [{ podSelector: { matchLabels: { app.kubernetes.io/name: validator-swarm, app.kubernetes.io/component: relayer } } }]
    # Whether they reach their stores and keys.
    - ports: [{ port: 7102, protocol: TCP }]
      to: [{ podSelector: { matchLabels: { app.kubernetes.io/name: validator-swarm, app.kubernetes.io/component: archiver } } }]
    - ports: [{ port: 7102, protocol: TCP }]
      to:
        - podSelector: { matchLabels: { app.kubernetes.io/name: validator-swarm, app.kubernetes.io/component: gateway } }
        - podSelector: { matchLabels: { app.kubernetes.io/name: validator-swarm, app.kubernetes.io/component: group-gateway } }
    # The API server, at its real port, because policies see the addresses behind Services.
    - ports: [{ port: 443, protocol: TCP }, { port: 6443, protocol: TCP }]
    # Port and namespace of `monitoring.prometheus.url`.
    - ports: [{ port: 9090, protocol: TCP }]
      to: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } } }]

# Puts a site's gateways and seats behind one address, with Gateway API 1.6 (docs/operations/gateways.md).
# The names are those of manifests/consortium/frankfurt.yaml, whose `exposure` then becomes:
#
#   exposure:
#     type: ClusterIP
#     announce:
#       - { seat: frankfurt-eu-central-0, host: settlement.bank.example, port: 7100, rpcPort: 7101 }
#       - { seat: frankfurt-eu-central-1, host: settlement.bank.example, port: 7110, rpcPort: 7111 }
#
# Every listener forwards plain TCP. Banks and other sites prove who they are with their own certificates and keys,
# which a proxy that terminates TLS would hide from the swarm.
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: frankfurt
spec:
  # Replace this with a class whose controller supports TCPRoute: `kubectl get gatewayclasses`.
  gatewayClassName: example
  listeners:
    - { name: banks, protocol: TCP, port: 8443 }
    - { name: banks-grpc, protocol: TCP, port: 8444 }
    # TCP has no host names, so each seat needs two ports of its own.
    - { name: seat-0-p2p, protocol: TCP, port: 7100 }
    - { name: seat-0-rpc, protocol: TCP, port: 7101 }
    - { name: seat-1-p2p, protocol: TCP, port: 7110 }
    - { name: seat-1-rpc, protocol: TCP, port: 7111 }
---
apiVersion: gateway.networking.k8s.io/v1
kind: TCPRoute
metadata:
  name: frankfurt-banks
spec:
  parentRefs: [{ name: frankfurt, sectionName: banks }]
  rules:
    - backendRefs: [{ name: frankfurt-gateway, port: 8443 }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: TCPRoute
metadata:
  name: frankfurt-banks-grpc
spec:
  parentRefs: [{ name: frankfurt, sectionName: banks-grpc }]
  rules:
    - backendRefs: [{ name: frankfurt-gateway, port: 8444 }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: TCPRoute
metadata:
  name: frankfurt-seat-0-p2p
spec:
  parentRefs: [{ name: frankfurt, sectionName: seat-0-p2p }]
  rules:
    - backendRefs: [{ name: frankfurt-eu-central-0, port: 7100 }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: TCPRoute
metadata:
  name: frankfurt-seat-0-rpc
spec:
  parentRefs: [{ name: frankfurt, sectionName: seat-0-rpc }]
  rules:
    - backendRefs: [{ name: frankfurt-eu-central-0, port: 7101 }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: TCPRoute
metadata:
  name: frankfurt-seat-1-p2p
spec:
  parentRefs: [{ name: frankfurt, sectionName: seat-1-p2p }]
  rules:
    - backendRefs: [{ name: frankfurt-eu-central-1, port: 7100 }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: TCPRoute
metadata:
  name: frankfurt-seat-1-rpc
spec:
  parentRefs: [{ name: frankfurt, sectionName: seat-1-rpc }]
  rules:
    - backendRefs: [{ name: frankfurt-eu-central-1, port: 7101 }]

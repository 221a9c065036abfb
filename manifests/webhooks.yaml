# What the gateways of the swarm "production" need for webhooks: access to one Lease, which elects their sender and holds
# its cursors. An administrator applies it, because the operator has no permission to grant any.
# A single gateway needs it too, since it has no volume. docs/integration/receive.md has the other steps.
# Each group of gateways needs a copy, with the group after every name: production-webhooks-nordic.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: production-webhooks
automountServiceAccountToken: false
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  name: production-webhooks
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: production-webhooks
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [production-webhooks]
    # With `create`, the gateways restore this Lease if it is deleted.
    verbs: [get, update, create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: production-webhooks
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: production-webhooks }
subjects:
  - { kind: ServiceAccount, name: production-webhooks }

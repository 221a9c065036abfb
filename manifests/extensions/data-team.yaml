# Lets the group "data-team" export the books of this namespace's swarms, and nothing else (docs/integration/exports.md).
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: data-team-exports
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: swarmexport-editor.validatorswarm.io }
subjects:
  - { apiGroup: rbac.authorization.k8s.io, kind: Group, name: data-team }
---
# The verb `use` lets the team name these Secrets in an export, without reading them through the API.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: data-team-secrets
rules:
  - { apiGroups: [""], resources: [secrets], resourceNames: [books-app, books-ca], verbs: [use] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: data-team-secrets
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: data-team-secrets }
subjects:
  - { apiGroup: rbac.authorization.k8s.io, kind: Group, name: data-team }

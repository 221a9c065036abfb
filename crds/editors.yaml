# Made by `npm run generate` from operator/cluster/.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: swarmexport-editor.validatorswarm.io
  annotations:
    helm.sh/resource-policy: keep
rules:
  - apiGroups:
      - validatorswarm.io
    resources:
      - swarmexports
    verbs:
      - get
      - list
      - watch
      - create
      - update
      - patch
      - delete
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: nettingagent-editor.validatorswarm.io
  annotations:
    helm.sh/resource-policy: keep
rules:
  - apiGroups:
      - validatorswarm.io
    resources:
      - nettingagents
    verbs:
      - get
      - list
      - watch
      - create
      - update
      - patch
      - delete

# Made by `npm run generate` from operator/cluster/.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: view.validatorswarm.io
  labels:
    rbac.authorization.k8s.io/aggregate-to-view: "true"
  annotations:
    helm.sh/resource-policy: keep
rules:
  - apiGroups:
      - validatorswarm.io
    resources:
      - validatorswarms
      - swarmcheckpoints
      - swarmexports
      - nettingagents
    verbs:
      - get
      - list
      - watch

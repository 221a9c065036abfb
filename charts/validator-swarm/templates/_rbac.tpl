{{- /* Made by npm run generate from operator/cluster/rbac.ts. */}}
{{- /* Where swarms are. */}}
{{- define "validator-swarm.rights.swarms" -}}
- apiGroups:
    - validatorswarm.io
  resources:
    - validatorswarms
  verbs:
    - list
    - watch
    - patch
- apiGroups:
    - validatorswarm.io
  resources:
    - validatorswarms/status
  verbs:
    - patch
- apiGroups:
    - validatorswarm.io
  resources:
    - swarmcheckpoints
  verbs:
    - list
    - watch
    - create
    - patch
    - delete
- apiGroups:
    - validatorswarm.io
  resources:
    - swarmcheckpoints/status
  verbs:
    - patch
- apiGroups:
    - validatorswarm.io
  resources:
    - swarmexports
  verbs:
    - list
    - watch
- apiGroups:
    - validatorswarm.io
  resources:
    - swarmexports/status
  verbs:
    - patch
- apiGroups:
    - validatorswarm.io
  resources:
    - nettingagents
  verbs:
    - list
    - watch
- apiGroups:
    - validatorswarm.io
  resources:
    - nettingagents/status
  verbs:
    - patch
- apiGroups:
    - ""
  resources:
    - pods
  verbs:
    - list
    - watch
    - create
    - patch
    - delete
- apiGroups:
    - ""
  resources:
    - pods/resize
  verbs:
    - patch
- apiGroups:
    - ""
  resources:
    - persistentvolumeclaims
  verbs:
    - list
    - watch
    - create
    - patch
    - delete
- apiGroups:
    - policy
  resources:
    - poddisruptionbudgets
  verbs:
    - list
    - watch
    - create
    - patch
    - delete
- apiGroups:
    - ""
  resources:
    - configmaps
  verbs:
    - get
    - list
    - watch
    - create
    - patch
    - delete
- apiGroups:
    - ""
  resources:
    - serviceaccounts
  verbs:
    - get
- apiGroups:
    - ""
  resources:
    - services
  verbs:
    - list
    - watch
    - create
    - patch
    - delete
- apiGroups:
    - apps
  resources:
    - deployments
  verbs:
    - list
    - watch
    - create
    - patch
    - delete
- apiGroups:
    - apps
  resources:
    - statefulsets
  verbs:
    - list
    - watch
    - create
    - patch
    - delete
- apiGroups:
    - coordination.k8s.io
  resources:
    - leases
  verbs:
    - get
    - create
    - update
- apiGroups:
    - networking.k8s.io
  resources:
    - networkpolicies
  verbs:
    - list
    - watch
    - create
    - patch
    - delete
- apiGroups:
    - ""
  resources:
    - secrets
  verbs:
    - get
    - create
    - patch
    - delete
- apiGroups:
    - cert-manager.io
  resources:
    - certificates
  verbs:
    - get
    - create
    - patch
    - delete
- apiGroups:
    - events.k8s.io
  resources:
    - events
  verbs:
    - list
    - create
    - patch
{{- end }}
{{- /* In the cluster, for an operator of all of it. */}}
{{- define "validator-swarm.rights.cluster" -}}
- apiGroups:
    - ""
  resources:
    - nodes
  verbs:
    - list
    - watch
- apiGroups:
    - storage.k8s.io
  resources:
    - storageclasses
  verbs:
    - get
- apiGroups:
    - scheduling.k8s.io
  resources:
    - priorityclasses
  verbs:
    - get
{{- end }}
{{- /* In the operator's own namespace. */}}
{{- define "validator-swarm.rights.own" -}}
- apiGroups:
    - coordination.k8s.io
  resources:
    - leases
  verbs:
    - get
    - create
    - update
- apiGroups:
    - ""
  resources:
    - secrets
  verbs:
    - get
    - create
{{- end }}

{{- $name := printf "%s.%s.validatorswarm.io" (include "validator-swarm.name" .) .Release.Namespace }}
{{- $repositories := .Values.imagePolicy.repositories | default (list .Values.image.repository (include "validator-swarm.extensionsRepository" .)) }}
{{- if not .Values.imagePolicy.enabled }}
{{- $repositories = list "*" }}
{{- end }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- include "validator-swarm.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [validatorswarm.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [validatorswarms, swarmcheckpoints, swarmexports, nettingagents]
      - apiGroups: [validatorswarm.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [validatorswarms/status, swarmcheckpoints/status, swarmexports/status, nettingagents/status]
  matchConditions:
    {{- include "validator-swarm.choices.conditions" . | nindent 4 }}
  variables:
    - name: repositories
      expression: {{ toJson $repositories | quote }}
    {{- range $list := list "endpoints" "buckets" "bankEndpoints" "monitoringEndpoints" "outgoingEndpoints" "clusterIssuers" "audiences" "podAnnotations" }}
    - name: {{ $list }}
      expression: {{ index $.Values.editorPolicy $list | toJson | quote }}
    {{- end }}
    {{- include "validator-swarm.choices.variables" . | nindent 4 }}
  validations:
    {{- include "validator-swarm.choices.validations" . | nindent 4 }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels:
    {{- include "validator-swarm.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
  {{- with .Values.namespaces }}
  matchResources:
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values:
            {{- toYaml . | nindent 12 }}
  {{- end }}

{{- $group := "admissionregistration.k8s.io" }}
{{- $version := "" }}
{{- range $each := list "v1beta1" "v1" }}
{{- if $.Capabilities.APIVersions.Has (printf "%s/%s/MutatingAdmissionPolicy" $group $each) }}
{{- $version = $each }}
{{- end }}
{{- end }}
{{- if $version }}
{{- $name := printf "%s-attribution.%s.validatorswarm.io" (include "validator-swarm.name" .) .Release.Namespace }}
apiVersion: {{ $group }}/{{ $version }}
kind: MutatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- include "validator-swarm.labels" . | nindent 4 }}
spec:
  {{- include "validator-swarm.attribution" . | nindent 2 }}
---
apiVersion: {{ $group }}/{{ $version }}
kind: MutatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels:
    {{- include "validator-swarm.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}
  {{- with .Values.namespaces }}
  matchResources:
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values:
            {{- toYaml . | nindent 12 }}
  {{- end }}
{{- end }}

{{- define "validator-swarm.name" -}}
{{ .Release.Name }}-operator
{{- end }}

{{- define "validator-swarm.selector" -}}
app.kubernetes.io/name: validator-swarm-operator
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "validator-swarm.labels" -}}
{{ include "validator-swarm.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}

{{- define "validator-swarm.image" -}}
{{- with .Values.image -}}
{{ .repository }}{{ if .digest }}@{{ .digest }}{{ else }}:{{ .tag | default $.Chart.AppVersion }}{{ end }}
{{- end -}}
{{- end }}

{{- define "validator-swarm.extensionsRepository" -}}
{{ .Values.extensionsImage.repository | default (printf "%s-extensions" .Values.image.repository) }}
{{- end }}

{{- define "validator-swarm.extensionsImage" -}}
{{- with .Values.extensionsImage -}}
{{ include "validator-swarm.extensionsRepository" $ }}{{ if .digest }}@{{ .digest }}{{ else }}:{{ .tag | default $.Values.image.tag | default $.Chart.AppVersion }}{{ end }}
{{- end -}}
{{- end }}

{{- /* Settings that the restricted Pod Security Standard requires of a pod and of a container, and a read-only root. The image or the cluster chooses the user. */}}
{{- define "validator-swarm.podSecurity" -}}
runAsNonRoot: true
seccompProfile:
  type: RuntimeDefault
{{- end }}

{{- define "validator-swarm.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities:
  drop:
    - ALL
{{- end }}

{{- /* The files of tools/monitoring/, with links to the runbooks' address. */}}
{{- with .Values.monitoring }}
{{- if .enabled }}
{{- $page := "/d/swarm-runbooks" }}
{{- range splitList "---\n" ($.Files.Get "files/prometheus-operator.yaml" | replace $page .runbooks) }}
{{- $object := fromYaml . }}
{{- $_ := set $object.metadata "namespace" $.Release.Namespace }}
{{- $_ := set $object.metadata "labels" (merge $object.metadata.labels $.Values.monitoring.labels) }}
---
{{ toYaml $object }}
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $.Release.Name }}-dashboards
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "validator-swarm.labels" $ | nindent 4 }}
    # Grafana's sidecar selects by this label.
    grafana_dashboard: "1"
data:
  {{- ($.Files.Glob "files/dashboards/*.json").AsConfig | replace $page .runbooks | nindent 2 }}
{{- end }}
{{- end }}

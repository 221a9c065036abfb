{{- /* The files of tools/monitoring/, with links to the runbooks' address. */}}
{{- with .Values.monitoring }}
{{- if .enabled }}
{{- $link := `/d/swarm-runbooks(\?viewPanel=\d+&section=(\w+))` }}
{{- /* A dashboard opens a panel by its id, any other page a section by its anchor. */}}
{{- $target := print (replace "$" "$$" .runbooks) (contains "/d/swarm-runbooks" .runbooks | ternary "${1}" "#${2}") }}
{{- range splitList "---\n" (regexReplaceAll $link ($.Files.Get "files/prometheus-operator.yaml") $target) }}
{{- $object := fromYaml . }}
{{- $_ := set $object.metadata "namespace" $.Release.Namespace }}
{{- $_ := set $object.metadata "labels" (merge $object.metadata.labels $.Values.monitoring.labels) }}
---
{{ toYaml $object }}
{{- end }}
{{- /* Together they would exceed the 256 KiB that a client-side apply can record. */}}
{{- range $path, $_ := $.Files.Glob "files/dashboards/*.json" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $.Release.Name }}-dashboard-{{ base $path | trimSuffix ".json" }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "validator-swarm.labels" $ | nindent 4 }}
    # Grafana's sidecar selects by this label.
    grafana_dashboard: "1"
data:
  {{- regexReplaceAll $link ($.Files.Glob $path).AsConfig $target | nindent 2 }}
{{- end }}
{{- end }}
{{- end }}

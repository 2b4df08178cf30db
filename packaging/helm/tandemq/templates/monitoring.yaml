{{- $pair := include "tandemq.pair" . }}
{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "tandemq.name" . }}
  {{- include "tandemq.metadata" . | nindent 2 }}
    {{- with .Values.serviceMonitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels:
      {{- include "tandemq.selector" . | nindent 6 }}
      app.kubernetes.io/component: node
  endpoints:
    - port: http
      interval: 5s
      authorization:
        credentials:
          name: {{ include "tandemq.secret" . }}
          key: metrics-token
      # The alerts and the Grafana dashboard expect these labels.
      relabelings:
        - {targetLabel: job, replacement: tandemq}
        - {targetLabel: pair, replacement: {{ $pair | quote }}}
        - {targetLabel: instance, sourceLabels: [__meta_kubernetes_service_name]}
{{- end }}
{{- if .Values.prometheusRule.enabled }}
{{- /* Each release has its own copy of the rules, so each metric is limited to this pair. */}}
{{- $rules := .Files.Get "files/tandemq.rules.yml" | fromYaml }}
{{- range $rules.groups }}
  {{- range .rules }}
    {{- $limit := printf "${1}{pair=%q}" $pair }}
    {{- $limited := regexReplaceAll "\\b(up|tandemq_[a-z0-9_]+)\\b" .expr $limit }}
    {{- $_ := set . "expr" (replace "}{" "," $limited) }}
  {{- end }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "tandemq.name" . }}
  {{- include "tandemq.metadata" . | nindent 2 }}
    {{- with .Values.prometheusRule.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec: {{- toYaml $rules | nindent 2 }}
{{- end }}

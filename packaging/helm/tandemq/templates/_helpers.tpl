{{/* The name of the objects. A StatefulSet with a longer name cannot create pods. */}}
{{- define "tandemq.name" -}}
{{ .Values.fullnameOverride | default .Release.Name | trunc 52 | trimSuffix "-" }}
{{- end }}

{{- define "tandemq.selector" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* The namespace and the labels of each object. */}}
{{- define "tandemq.metadata" -}}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "tandemq.selector" . | nindent 2 }}
  app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
  app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "tandemq.secret" -}}
{{ .Values.existingSecret | default (include "tandemq.name" .) }}
{{- end }}

{{/* The value of the label `pair` in metrics and alerts. */}}
{{- define "tandemq.pair" -}}
{{ .Release.Namespace }}/{{ include "tandemq.name" . }}
{{- end }}

{{/* The ports for clients, as YAML from the scheme of each listener to its port. */}}
{{- define "tandemq.ports" -}}
{{- if and .Values.tls.required (not .Values.tls.existingSecret) }}
  {{- fail "tls.required needs tls.existingSecret, the name of a Secret with a certificate" }}
{{- end }}
{{- if not .Values.tls.required }}
mqtt: 1883
{{ if .Values.websocket.enabled }}ws: 9001{{ end }}
{{- end }}
{{- if .Values.tls.existingSecret }}
mqtts: 8883
{{ if .Values.websocket.enabled }}wss: 9443{{ end }}
{{- end }}
{{- end }}

{{/* Copies the map .from to .to, and joins nested keys with dots, because `--set settings.a.b=1`
     nests them. The values become the text of environment variables. */}}
{{- define "tandemq.flatten" -}}
{{- range $key, $value := .from }}
  {{- $key = print $.prefix $key }}
  {{- if kindIs "map" $value }}
    {{- include "tandemq.flatten" (dict "from" $value "to" $.to "prefix" (print $key ".")) }}
  {{- else if kindIs "slice" $value }}
    {{- $_ := set $.to $key (join "\n" $value) }}
  {{- else if kindIs "string" $value }}
    {{- $_ := set $.to $key ($value | default "\"\"") }}
  {{- else if not (kindIs "invalid" $value) }}
    {{- $_ := set $.to $key (toJson $value) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Fails if the StatefulSet .name exists with another cluster.id than .id. Its pods would refuse
     their data. */}}
{{- define "tandemq.refuseRenaming" -}}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace .name }}
{{- range dig "spec" "template" "spec" "containers" list $running }}
  {{- range .env }}
    {{- if and (eq .name "TANDEMQ_CLUSTER_ID") (ne (replace "$$" "$" .value) $.id) }}
      {{- fail (printf "cluster.id would change from %q to %q, but the volumes belong to the first: keep it in settings.cluster.id, or install a new release" .value $.id) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/* The default of replication.mode: flushed, unless the release already runs with written. */}}
{{- define "tandemq.mode" -}}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "tandemq.name" .) }}
{{- $mode := empty $running | ternary "flushed" "written" }}
{{- range dig "spec" "template" "spec" "containers" list $running }}
  {{- range .env }}
    {{- if and (eq .name "TANDEMQ_REPLICATION_MODE") (ne .value "written") }}
      {{- $mode = "flushed" }}
    {{- end }}
  {{- end }}
{{- end }}
{{- $mode }}
{{- end }}

{{/* The broker's settings, as JSON from each key to its text. */}}
{{- define "tandemq.settings" -}}
{{- $name := include "tandemq.name" . }}
{{- $all := dict
  "cluster.id" $name
  "replication.nodes" (printf "%s-0:7400 %s-1:7400" $name $name)
  "replication.mode" (include "tandemq.mode" .)
  "replication.secret_file" "/secrets/pair/replication-secret"
  "admin.http_token_file" "/secrets/pair/metrics-token"
  "witness.kubernetes_lease" $name
  "vip.kubernetes_service" $name
  "shutdown.delay_ms" "2000" }}
{{- $tls := "?cert=/secrets/tls/tls.crt&key=/secrets/tls/tls.key" }}
{{- $listeners := list }}
{{- range $scheme, $port := include "tandemq.ports" . | fromYaml }}
  {{- $path := ternary "/*" "" (hasPrefix "ws" $scheme) }}
  {{- $query := ternary $tls "" (has $scheme (list "mqtts" "wss")) }}
  {{- $listeners = append $listeners (print $scheme "://0.0.0.0:" $port $path $query) }}
  {{- if hasSuffix "DualStack" ($.Values.service.ipFamilyPolicy | default "") }}
    {{- $listeners = append $listeners (print $scheme "://[::]:" $port $path $query) }}
  {{- end }}
{{- end }}
{{- $_ := set $all "listener" (join " " $listeners) }}
{{- $managed := list }}
{{- if or .Values.users.initial .Values.users.existingSecret }}
  {{- $_ := set $all "users.file" "/secrets/users/users" }}
{{- end }}
{{- if .Values.users.existingSecret }}
  {{- $managed = append $managed "passwd" }}
{{- end }}
{{- if .Values.acl }}
  {{- $_ := set $all "auth.acl_file" "/config/acl" }}
  {{- $managed = append $managed "acl" }}
{{- end }}
{{- if .Values.tls.existingSecret }}
  {{- $_ := set $all "admin.http" (print "https://0.0.0.0:9883" $tls) }}
  {{- $managed = concat $managed (list "8883.cert" "8883.key") }}
{{- end }}
{{- $own := dict }}
{{- include "tandemq.flatten" (dict "from" .Values.settings "to" $own "prefix" "") }}
{{- $managed = append $managed (get $own "config.managed") | compact }}
{{- $all = mergeOverwrite $all $own }}
{{- if .Values.kafka.enabled }}
  {{- include "tandemq.kafka.check" (dict "Values" .Values "own" $own) }}
  {{- $_ := set $all "listener" (print $all.listener " " (include "tandemq.kafka.listener" .)) }}
{{- end }}
{{- include "tandemq.refuseRenaming" (dict "Release" .Release "name" $name "id" (get $all "cluster.id")) }}
{{- with $managed }}{{ $_ := set $all "config.managed" (join " " .) }}{{ end }}
{{- toJson $all }}
{{- end }}

{{- $name := include "tandemq.name" . }}
{{- if not .Values.existingSecret }}
{{- $kept := (lookup "v1" "Secret" .Release.Namespace $name).data | default dict }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  {{- include "tandemq.metadata" . | nindent 2 }}
  annotations:
    # If an upgrade to existingSecret is undone, a running pod still has this secret.
    helm.sh/resource-policy: keep
data:
  {{- range list "replication-secret" "metrics-token" }}
  {{ . }}: {{ get $kept . | default (randAlphaNum 48 | b64enc) }}
  {{- end }}
{{- end }}
{{- with .Values.users.initial }}
{{- if $.Values.users.existingSecret }}
  {{- fail "users.initial and users.existingSecret are both set: remove one of them" }}
{{- end }}
{{- $lines := "" }}
{{- range $user, $password := . }}{{ $lines = printf "%s%s:%s\n" $lines $user $password }}{{ end }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-initial-users
  {{- include "tandemq.metadata" $ | nindent 2 }}
data:
  users: {{ b64enc $lines }}
{{- end }}
{{- with .Values.acl }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-acl
  {{- include "tandemq.metadata" $ | nindent 2 }}
data:
  acl: {{ quote . }}
{{- end }}

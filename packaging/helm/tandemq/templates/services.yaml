{{- $name := include "tandemq.name" . }}
{{- $service := .Values.service -}}
# Clients connect here. There is no selector: the primary sets it to its own pod, and Helm must not
# own that field.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  {{- include "tandemq.metadata" . | nindent 2 }}
  {{- with $service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $service.type }}
  publishNotReadyAddresses: true
  {{- if ne $service.type "ClusterIP" }}
  {{- $usual := ternary "Local" "Cluster" (eq $service.type "LoadBalancer") }}
  externalTrafficPolicy: {{ $service.externalTrafficPolicy | default $usual }}
  {{- end }}
  {{- with $service.loadBalancerClass }}
  loadBalancerClass: {{ . | quote }}
  {{- end }}
  {{- with $service.loadBalancerIP }}
  {{- if ne $service.type "LoadBalancer" }}
    {{- fail "service.loadBalancerIP needs service.type=LoadBalancer" }}
  {{- end }}
  loadBalancerIP: {{ . | quote }}
  {{- end }}
  {{- with $service.externalIPs }}
  externalIPs: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with $service.ipFamilyPolicy }}
  ipFamilyPolicy: {{ . }}
  {{- end }}
  {{- with $service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{- toYaml . | nindent 4 }}
  {{- end }}
  ports:
    {{- range $scheme, $port := include "tandemq.ports" . | fromYaml }}
    - name: {{ $scheme }}
      port: {{ $port }}
      {{- with get $service.nodePorts $scheme }}
      nodePort: {{ . }}
      {{- end }}
    {{- end }}
{{- range until 2 }}
---
# The pods call each other by these names. A headless Service would give a restarted pod's old
# address for as long as DNS caches keep it.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ . }}
  {{- include "tandemq.metadata" $ | nindent 2 }}
    app.kubernetes.io/component: node
spec:
  selector:
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ . }}
  publishNotReadyAddresses: true
  ports:
    - name: replication
      port: 7400
    - name: http
      port: 9883
{{- end }}

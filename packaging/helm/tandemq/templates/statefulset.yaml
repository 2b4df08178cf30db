{{- $name := include "tandemq.name" . }}
{{- $claim := .Values.persistence.existingClaim }}
{{- if and $claim .Values.podAntiAffinity.required }}
  {{- with lookup "v1" "PersistentVolumeClaim" .Release.Namespace $claim }}
    {{- if not (has "ReadWriteMany" .spec.accessModes) }}
      {{- fail (printf "persistence.existingClaim is not ReadWriteMany, so two machines cannot mount it: unset it, and provide the claims data-%s-0 and data-%s-1" $name $name) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- $users := .Values.users.existingSecret }}
{{- if .Values.users.initial }}{{ $users = print $name "-initial-users" }}{{ end }}
{{- $secrets := dict "pair" (include "tandemq.secret" .) "users" $users "tls" .Values.tls.existingSecret -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  {{- include "tandemq.metadata" . | nindent 2 }}
spec:
  replicas: 2
  podManagementPolicy: Parallel  # A new node needs its peer to become ready.
  serviceName: {{ $name }}
  selector:
    matchLabels: {{- include "tandemq.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "tandemq.selector" . | nindent 8 }}
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- $annotations := dict }}
      {{- if .Values.kafka.enabled }}
        {{- $annotations = include "tandemq.kafka.annotations" . | fromYaml }}
      {{- end }}
      {{- with merge $annotations (.Values.podAnnotations | default dict) }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ $name }}
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
        {{- with .Values.podSecurityContext }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- range list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
      {{- if get $.Values . }}{{ toYaml (pick $.Values .) | nindent 6 }}{{ end }}
      {{- end }}
      affinity:
        podAntiAffinity:
          {{- $labels := dict "matchLabels" (include "tandemq.selector" . | fromYaml) }}
          {{- $term := dict "labelSelector" $labels "topologyKey" .Values.podAntiAffinity.topologyKey }}
          {{- if .Values.podAntiAffinity.required }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - {{- toYaml $term | nindent 14 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: {{- toYaml $term | nindent 16 }}
          {{- end }}
      containers:
        - name: tandemq
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          env:
            {{- if $claim }}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            {{- end }}
            {{- range $key, $value := include "tandemq.settings" . | fromJson }}
            - name: TANDEMQ_{{ $key | upper | replace "." "_" }}
              value: {{ $value | replace "$" "$$" | quote }}
            {{- end }}
          ports:
            {{- range $scheme, $port := include "tandemq.ports" . | fromYaml }}
            - {name: {{ $scheme }}, containerPort: {{ $port }}}
            {{- end }}
            - {name: replication, containerPort: 7400}
            - {name: http, containerPort: 9883}
          # A node responds once it has read its data, at its start and after it has stepped down.
          startupProbe:
            httpGet: {path: /health/live, port: http}
            periodSeconds: 1
            failureThreshold: 3600
          # The standby replaces a primary that hangs, so there is no hurry to restart it.
          livenessProbe:
            httpGet: {path: /health/live, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 12
          # This paces rollouts and drains. It does not route clients.
          readinessProbe:
            httpGet: {path: /health/ready, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          volumeMounts:
            - name: data
              mountPath: /var/lib/tandemq
              {{- if $claim }}
              subPathExpr: $(POD_NAME)
              {{- end }}
            {{- range $volume, $secret := $secrets }}{{ if $secret }}
            - {name: {{ $volume }}, mountPath: /secrets/{{ $volume }}, readOnly: true}
            {{- end }}{{ end }}
            {{- if .Values.acl }}
            - {name: acl, mountPath: /config, readOnly: true}
            {{- end }}
            {{- if .Values.kafka.enabled }}
            - {name: kafka-config, mountPath: /kafka, readOnly: true}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
        {{- if .Values.kafka.enabled }}{{ include "tandemq.kafka.container" . | nindent 8 }}{{ end }}
      volumes:
        {{- with $claim }}
        - name: data
          persistentVolumeClaim: {claimName: {{ quote . }}}
        {{- end }}
        {{- range $volume, $secret := $secrets }}{{ if $secret }}
        - name: {{ $volume }}
          secret: {secretName: {{ quote $secret }}, defaultMode: 0440}
        {{- end }}{{ end }}
        {{- if .Values.acl }}
        - name: acl
          configMap: {name: {{ $name }}-acl}
        {{- end }}
        {{- if .Values.kafka.enabled }}{{ include "tandemq.kafka.volumes" . | nindent 8 }}{{ end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  {{- if not $claim }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size }}
  {{- end }}

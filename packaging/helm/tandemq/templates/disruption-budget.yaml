# A standby is ready only while it could take over, so a drain never evicts the last good node.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "tandemq.name" . }}
  {{- include "tandemq.metadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "tandemq.selector" . | nindent 6 }}

# The witness. The pods keep their record in an annotation.
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  name: {{ include "tandemq.name" . }}
  {{- include "tandemq.metadata" . | nindent 2 }}

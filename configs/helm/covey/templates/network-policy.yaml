{{- if .Values.networkPolicy.enabled -}}
# Limits who can connect to the nodes.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ quote .Release.Name }}
spec:
  podSelector:
    matchLabels: {{ include "covey.labels" (list . "node") }}
  policyTypes: [Ingress]
  ingress:
    # The other nodes and the jobs.
    - from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: {{ quote .Release.Name }}}
      ports:
        - port: 7101
        {{- if .Values.triggers }}
        - port: {{ int .Values.dynamodb.port }}
        {{- end }}
    {{- /* A rule without peers would admit everyone. */}}
    {{- with .Values.networkPolicy.clients }}
    # Applications.
    - from:
        {{- toYaml . | nindent 8 }}
      ports:
        - port: 7101
        {{- range include "covey.protocolPorts" $ | fromYaml }}
        - port: {{ . }}
        {{- end }}
    {{- end }}
    {{- with .Values.networkPolicy.monitors }}
    # The metrics and the console.
    - from:
        {{- toYaml . | nindent 8 }}
      ports:
        - port: 7201
    {{- end }}
{{- end }}

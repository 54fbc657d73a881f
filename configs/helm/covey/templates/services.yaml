# Gives each pod its DNS name. Nodes must find each other before they can become ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ quote .Release.Name }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ include "covey.labels" (list . "node") }}
  ports:
    - {name: native, port: 7101, targetPort: native}
    - {name: http, port: 7201, targetPort: http}
---
# For applications. Routes only to pods that pass /health/serving.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-client
  {{- with (.Values.service).annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- with (.Values.service).type }}
  type: {{ . }}
  {{- end }}
  selector: {{ include "covey.labels" (list . "node") }}
  ports:
    - {name: native, port: 7101, targetPort: native}
    {{- range $name, $port := include "covey.protocolPorts" . | fromYaml }}
    - {name: {{ $name }}, port: {{ $port }}, targetPort: {{ $name }}}
    {{- end }}

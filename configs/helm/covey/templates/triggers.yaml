{{- range $name, $trigger := .Values.triggers }}
{{- with $ }}
{{- $labels := include "covey.labels" (list . (print "trigger-" $name)) }}
{{- /* By their directory in /etc/covey. */}}
{{- $secrets := dict }}
{{- range $directory, $secret := dict "key" $trigger.credentialsSecret "post-ca" $trigger.caSecret "post" $trigger.headersSecret }}
{{- if $secret }}
{{- $_ := set $secrets $directory $secret }}
{{- end }}
{{- end }}
{{- if .Values.tls.enabled }}
{{- $_ := set $secrets "tls" ($trigger.tlsSecret | default (print .Release.Name "-trigger-tls")) }}
{{- end }}
---
# Posts the changes of a DynamoDB table to a function. One pod delivers, and the others stand by.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-trigger-{{ $name }}
spec:
  replicas: {{ hasKey $trigger "replicas" | ternary $trigger.replicas 2 | int }}
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      labels: {{ $labels }}
    spec:
      automountServiceAccountToken: false
      {{- include "covey.pod" . | nindent 6 }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{ $labels }}
      containers:
        - name: trigger
          {{- include "covey.container" . | nindent 10 }}
          command: [covey, trigger]
          args:
            - {{ quote $trigger.table }}
            - --name={{ $name }}
            - {{ print "--post=" $trigger.url | replace "$" "$$" | quote }}
            - --endpoint-url={{ .Values.tls.enabled | ternary "https" "http" }}://{{ .Release.Name }}-client:{{ int .Values.dynamodb.port }}
            {{- range $flag, $value := dict "start" $trigger.start "set-aside-table" $trigger.setAsideTable }}
            {{- if $value }}
            - {{ printf "--%s=%v" $flag $value | quote }}
            {{- end }}
            {{- end }}
            {{- if $secrets.key }}
            - --credentials-file=/etc/covey/key/credentials
            {{- end }}
            {{- if $trigger.caSecret }}
            - --post-ca=/etc/covey/post-ca/ca.crt
            {{- end }}
            {{- if $secrets.post }}
            - --headers-file=/etc/covey/post/headers
            {{- end }}
            {{- range $trigger.extraArgs }}
            - {{ quote . }}
            {{- end }}
          {{- if .Values.tls.enabled }}
          env:
            {{- include "covey.clientTls" . | nindent 12 }}
          {{- end }}
          resources: {{ $trigger.resources | default (dict "requests" (dict "cpu" "100m" "memory" "128Mi")) | toJson }}
          {{- if $secrets }}
          volumeMounts:
            {{- range $directory, $_ := $secrets }}
            - {name: {{ $directory }}, mountPath: /etc/covey/{{ $directory }}, readOnly: true}
            {{- end }}
      volumes:
        {{- range $directory, $secret := $secrets }}
        - name: {{ $directory }}
          secret: {secretName: {{ quote $secret }}, defaultMode: 288}
        {{- end }}
          {{- end }}
{{- end }}
{{- end }}

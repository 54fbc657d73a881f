{{- if (.Values.archiver).enabled }}
{{- $archiver := .Values.archiver }}
{{- $labels := include "covey.labels" (list . "archiver") }}
{{- /* By their directory in /etc/covey. */}}
{{- $secrets := dict }}
{{- if or $archiver.credentialsSecret (not $archiver.serviceAccount) }}
{{- $_ := set $secrets "s3" ($archiver.credentialsSecret | default (print .Release.Name "-s3")) }}
{{- end }}
{{- range $name, $secret := dict "s3-ca" $archiver.caSecret "encryption" $archiver.encryptionKeySecret "backup" .Values.backup.keySecret }}
{{- if $secret }}
{{- $_ := set $secrets $name $secret }}
{{- end }}
{{- end }}
{{- if .Values.tls.enabled }}
{{- $_ := set $secrets "tls" (.Values.backup.tlsSecret | default (print .Release.Name "-backup-tls")) }}
{{- end -}}
# Continuous backup to S3.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-archiver
spec:
  # A location has one writer.
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      labels: {{ $labels }}
    spec:
      automountServiceAccountToken: false
      {{- if $archiver.serviceAccount }}
      serviceAccountName: {{ quote $archiver.serviceAccount }}
      {{- end }}
      {{- include "covey.pod" . | nindent 6 }}
      containers:
        - name: archiver
          {{- include "covey.container" . | nindent 10 }}
          command: [covey, backup, --follow]
          args:
            - {{ required "set archiver.location to s3://BUCKET/PREFIX" $archiver.location | quote }}
            - {{ required "set archiver.endpoint to the URL of the S3 service" $archiver.endpoint | print "--s3-endpoint=" | quote }}
            {{- if $secrets.s3 }}
            - --s3-credentials-file=/etc/covey/s3/credentials
            {{- end }}
            {{- range $flag, $value := dict "s3-region" $archiver.region "every" $archiver.every "keep" $archiver.keep "rate" $archiver.rateMbPerSecond }}
            {{- if $value }}
            - {{ printf "--%s=%v" $flag $value | quote }}
            {{- end }}
            {{- end }}
            {{- if $secrets.encryption }}
            - --encryption-key-file=/etc/covey/encryption/key
            {{- end }}
            {{- if $secrets.backup }}
            - --secrets-key-file=/etc/covey/backup/key
            {{- end }}
            {{- range $archiver.extraArgs }}
            - {{ quote . }}
            {{- end }}
          env:
            - {name: COVEY_NODES, value: "{{ .Release.Name }}-client:7101"}
            - {name: TMPDIR, value: /tmp}
            {{- if $archiver.caSecret }}
            - {name: AWS_CA_BUNDLE, value: /etc/covey/s3-ca/ca.crt}
            {{- end }}
            {{- if .Values.tls.enabled }}
            {{- include "covey.clientTls" . | nindent 12 }}
            {{- end }}
          resources: {{ $archiver.resources | default dict | toJson }}
          # Without subPath, so that the kubelet updates the files when a Secret changes.
          volumeMounts:
            - {name: spool, mountPath: /tmp}
            {{- range $name, $_ := $secrets }}
            - {name: {{ $name }}, mountPath: /etc/covey/{{ $name }}, readOnly: true}
            {{- end }}
      volumes:
        - {name: spool, emptyDir: {}}
        {{- range $name, $secret := $secrets }}
        - name: {{ $name }}
          secret: {secretName: {{ quote $secret }}, defaultMode: 288}
        {{- end }}
{{- end }}

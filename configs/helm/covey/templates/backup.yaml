{{- if .Values.backup.enabled }}
{{- $backup := .Values.backup -}}
# Scheduled backups, in chains of one full backup and the incremental ones after it.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ .Release.Name }}-backup
spec:
  schedule: {{ quote $backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # A job that never ends would keep all later ones from starting.
      activeDeadlineSeconds: {{ int $backup.deadlineSeconds }}
      backoffLimit: 2
      template:
        metadata:
          labels: {{ include "covey.labels" (list . "backup") }}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          {{- include "covey.pod" . | nindent 10 }}
          containers:
            - name: backup
              {{- include "covey.container" . | nindent 14 }}
              command: [sh, /etc/covey/scripts/backup.sh, /backups/covey]
              {{- if $backup.keySecret }}
              args: [--secrets-key-file, /etc/covey/backup/key]
              {{- end }}
              env:
                - {name: CHAIN_LENGTH, value: "{{ int $backup.chainLength }}"}
                # Backups older than this many valid full backups are deleted. 0 keeps all.
                - {name: KEEP_CHAINS, value: "{{ int $backup.keepChains }}"}
                - {name: RATE_MB, value: "{{ int $backup.rateMbPerSecond }}"}
                - {name: COVEY_NODES, value: "{{ .Release.Name }}-client:7101"}
                {{- if .Values.tls.enabled }}
                {{- include "covey.clientTls" . | nindent 16 }}
                {{- end }}
              resources:
                {{- toYaml $backup.resources | nindent 16 }}
              volumeMounts:
                - {name: backups, mountPath: /backups}
                - {name: scripts, mountPath: /etc/covey/scripts, readOnly: true}
                {{- if .Values.tls.enabled }}
                - {name: tls, mountPath: /etc/covey/tls, readOnly: true}
                {{- end }}
                {{- if $backup.keySecret }}
                - {name: key, mountPath: /etc/covey/backup, readOnly: true}
                {{- end }}
          volumes:
            - name: backups
              persistentVolumeClaim: {claimName: {{ $backup.existingClaim | default (print .Release.Name "-backups") | quote }}}
            - name: scripts
              configMap: {name: {{ .Release.Name }}-backup}
            {{- with $backup.keySecret }}
            - name: key
              secret: {secretName: {{ quote . }}, defaultMode: 288}
            {{- end }}
            {{- if .Values.tls.enabled }}
            {{- include "covey.tlsVolume" ($backup.tlsSecret | default (print .Release.Name "-backup-tls")) | nindent 12 }}
            {{- end }}
---
{{ include "covey.script" (list . "backup") }}
{{- if not $backup.existingClaim }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ .Release.Name }}-backups
  annotations: {helm.sh/resource-policy: keep}
spec:
  {{- include "covey.claim" $backup.storage | nindent 2 }}
{{- end }}
{{- end }}

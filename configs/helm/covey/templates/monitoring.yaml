{{- if .Values.monitoring.enabled }}
{{- $monitoring := .Values.monitoring -}}
# Scrapes the nodes, for the Prometheus Operator.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ quote .Release.Name }}
  labels: {{ toJson $monitoring.labels }}
spec:
  selector:
    matchLabels: {{ include "covey.labels" (list . "node") }}
  podMetricsEndpoints:
    - port: http
      interval: {{ quote $monitoring.interval }}
      # The alerts expect this job. A pod keeps its name, but not its address, when it is replaced.
      relabelings:
        - {action: replace, targetLabel: job, replacement: covey}
        - {action: replace, targetLabel: instance, sourceLabels: [namespace, pod], separator: /}
      {{- if eq (include "covey.httpScheme" .) "https" }}
      {{- $logsIn := or $monitoring.tlsSecret .Values.tls.http .Values.access.users (contains $monitoring.user (.Values.description | default "")) }}
      {{- $secret := $monitoring.tlsSecret | default (empty $logsIn | ternary (include "covey.nodeSecret" .) (print .Release.Name "-prometheus-tls")) | quote }}
      scheme: https
      tlsConfig:
        serverName: {{ .Release.Name }}-client.{{ .Release.Namespace }}.svc
        ca: {secret: {name: {{ $secret }}, key: ca.crt}}
        {{- if $logsIn }}
        cert: {secret: {name: {{ $secret }}, key: tls.crt}}
        keySecret: {name: {{ $secret }}, key: tls.key}
        {{- end }}
      {{- end }}
{{- if or $monitoring.sharedAlerts .Values.backup.enabled (.Values.archiver).enabled .Values.triggers }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ quote .Release.Name }}
  labels: {{ toJson $monitoring.labels }}
spec:
  groups:
    {{- if .Values.backup.enabled }}
    - name: covey-first-backup
      rules:
        - alert: CoveyNeverBackedUp
          expr: >-
            absent(covey_last_backup_timestamp_seconds{job="covey", namespace="{{ .Release.Namespace }}",
            pod=~"{{ .Release.Name }}-[0-9]+"} > 0)
          for: {{ quote $monitoring.firstBackupWithin }}
          labels: {severity: ticket, namespace: {{ quote .Release.Namespace }}, statefulset: {{ quote .Release.Name }}}
          annotations:
            summary: "{{ .Release.Namespace }}/{{ .Release.Name }} has scheduled backups, but none has succeeded"
            action: >-
              Run 'kubectl -n {{ .Release.Namespace }} describe cronjob {{ .Release.Name }}-backup', and read the events and
              the log of its last job. Check its claim, its certificate and its user's rights.
            runbook: docs/how-to/kubernetes.md#back-up
    {{- end }}
    {{- if (.Values.archiver).enabled }}
    # CoveyRestorePointOverdue needs a deadline, which only a started archiver sets.
    - name: covey-archiver
      rules:
        - alert: CoveyArchiverNeverStarted
          expr: >-
            absent(covey_point_deadline_timestamp_seconds{job="covey", namespace="{{ .Release.Namespace }}",
            pod=~"{{ .Release.Name }}-[0-9]+"} > 0)
          for: 30m
          labels: {severity: ticket, namespace: {{ quote .Release.Namespace }}, statefulset: {{ quote .Release.Name }}}
          annotations:
            summary: "The archiver of {{ .Release.Namespace }}/{{ .Release.Name }} has not started"
            action: Run 'kubectl -n {{ .Release.Namespace }} logs deployment/{{ .Release.Name }}-archiver', and check its Secrets.
            runbook: docs/how-to/kubernetes.md#back-up-continuously
    {{- end }}
    {{- if .Values.triggers }}
    # CoveyTriggerBehind needs a first report.
    - name: covey-triggers
      rules:
        {{- range $name, $trigger := .Values.triggers }}
        - alert: CoveyTriggerNeverStarted
          expr: >-
            absent(covey_trigger_up{job="covey", namespace="{{ $.Release.Namespace }}",
            pod=~"{{ $.Release.Name }}-[0-9]+", table="{{ $trigger.table }}", trigger="{{ $name }}"})
          for: 30m
          labels: {severity: ticket, namespace: {{ quote $.Release.Namespace }}, statefulset: {{ quote $.Release.Name }}, trigger: {{ quote $name }}}
          annotations:
            summary: "The trigger {{ $name }} of {{ $.Release.Namespace }}/{{ $.Release.Name }} has not started"
            action: Run 'kubectl -n {{ $.Release.Namespace }} logs deployment/{{ $.Release.Name }}-trigger-{{ $name }}'.
            runbook: docs/how-to/kubernetes.md#run-triggers
        {{- end }}
    {{- end }}
    {{- if $monitoring.sharedAlerts }}
    {{- (.Files.Get "files/alerts.yml" | fromYaml).groups | required "files/alerts.yml must link to configs/monitoring/alerts.yml" | toYaml | nindent 4 }}
    {{- end }}
{{- end }}
{{- end }}

{{- if or .Values.access.users .Values.description }}
{{- $name := .Release.Name }}
{{- $secret := .Values.access.secret | default (print $name "-users") }}
{{- $users := dict }}
{{- if or .Values.backup.enabled (.Values.archiver).enabled }}
{{- $grant := empty (.Values.archiver).enabled | ternary "*=read" "*=admin" }}
{{- $role := empty .Values.backup.keySecret | ternary "none" "admin" }}
{{- $_ := set $users .Values.backup.user (dict "certificate" true "role" $role "grants" (list $grant)) }}
{{- end }}
{{- if .Values.monitoring.enabled }}
{{- $_ := set $users .Values.monitoring.user (dict "certificate" true "role" "monitor") }}
{{- end }}
{{- $passwords := list }}
{{- range .Values.access.users }}
{{- $_ := set $users .name . }}
{{- if .passwordKey }}
{{- $passwords = append $passwords (dict "key" .passwordKey "path" (print "user-" .name)) }}
{{- end }}
{{- end }}
{{- /* A rollback runs the job of the old revision, whose permission to delete data must not count again. */}}
{{- $jobs := dict "apply" "post-install,post-upgrade,post-rollback" }}
{{- $deletesData := include "covey.deletesData" . }}
{{- if $deletesData }}
{{- $jobs = dict "apply" "post-install,post-upgrade" "undo" "post-rollback" }}
{{- end }}
{{- range $job, $hooks := $jobs }}
{{- with $ }}
# Runs `covey apply` with the nodes' certificate, which has all rights.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-{{ $job }}
  annotations:
    helm.sh/hook: {{ $hooks }}
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  activeDeadlineSeconds: 1800
  backoffLimit: 4
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels: {{ include "covey.labels" (list . "apply") }}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      {{- include "covey.pod" . | nindent 6 }}
      containers:
        - name: apply
          {{- include "covey.container" . | nindent 10 }}
          command: [sh, /etc/covey/scripts/apply.sh{{ if and $deletesData (eq $job "apply") }}, --delete-data{{ end }}]
          env:
            # Not the clients' Service: it has no endpoints while a port lacks its keyspace.
            - {name: COVEY_NODES, value: "{{ $name }}:7101"}
            {{- if .Values.tls.enabled }}
            {{- include "covey.clientTls" . | nindent 12 }}
            {{- end }}
          resources:
            requests: {cpu: 100m, memory: 64Mi}
            limits: {memory: 256Mi}
          volumeMounts:
            - {name: scripts, mountPath: /etc/covey/scripts, readOnly: true}
            {{- if .Values.tls.enabled }}
            - {name: tls, mountPath: /etc/covey/tls, readOnly: true}
            {{- end }}
            {{- if .Values.description }}
            - {name: description, mountPath: /etc/covey/description, readOnly: true}
            {{- end }}
            {{- if $passwords }}
            - {name: passwords, mountPath: /etc/covey/passwords, readOnly: true}
            {{- end }}
      volumes:
        - name: scripts
          configMap: {name: {{ $name }}-apply}
        {{- if .Values.tls.enabled }}
        {{- include "covey.tlsVolume" (include "covey.nodeSecret" .) | nindent 8 }}
        {{- end }}
        {{- if .Values.description }}
        # A description names secret files relative to its own directory.
        - name: description
          projected:
            defaultMode: 288
            sources:
              - secret: {name: {{ quote $secret }}, optional: true}
              - configMap: {name: {{ $name }}-apply, items: [{key: cluster.conf, path: cluster.conf}]}
        {{- end }}
        {{- with $passwords }}
        - name: passwords
          secret:
            secretName: {{ quote $secret }}
            defaultMode: 288
            items: {{ toJson . }}
        {{- end }}
---
{{- end }}
{{- end }}
{{ include "covey.script" (list . "apply") }}
  {{- if .Values.deleteData }}
  # Tells the next revision that this value has been used.
  delete-data: used
  {{- end }}
  {{- with .Values.description }}
  cluster.conf: {{ toJson . }}
  {{- end }}
  {{- if .Values.access.users }}
  first-users.conf: |
    [access]
    enabled = true
    {{- /* A section's header cannot spell every name. */}}
    {{- range $i, $userName := keys $users | sortAlpha }}
    {{- $user := get $users $userName }}

    [users.user{{ $i }}]
    name = {{ quote $userName }}
    role = {{ $user.role | default "none" | quote }}
    grants = {{ $user.grants | default list | toJson }}
    certificate = {{ $user.certificate | default false }}
    {{- if $user.passwordKey }}
    password-file = "/etc/covey/passwords/user-{{ $userName }}"
    {{- end }}
    {{- end }}
  {{- end }}
{{- end }}

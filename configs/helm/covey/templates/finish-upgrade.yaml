{{- if (.Values.upgrade).finish }}
{{- /* `helm upgrade --reuse-values` omits the defaults that an earlier chart lacked. */}}
{{- $wait := .Values.upgrade.waitSeconds | default 240 | int -}}
# Runs `covey upgrade finish` with the nodes' certificate, which has all rights. Helm starts the job
# while the rollout is still replacing pods, so the command waits for the members.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-finish-upgrade
  annotations:
    helm.sh/hook: post-upgrade
    # Runs before `covey apply`, because the description may need the new version.
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  # A late start or a retry must not finish the upgrade long after Helm has reported a failure.
  activeDeadlineSeconds: {{ add $wait 60 }}
  backoffLimit: 0
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels: {{ include "covey.labels" (list . "finish-upgrade") }}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      {{- include "covey.pod" . | nindent 6 }}
      containers:
        - name: finish-upgrade
          {{- include "covey.container" . | nindent 10 }}
          command: [covey, upgrade, finish, "--to={{ .Values.upgrade.finish }}", "--wait-s={{ $wait }}"]
          env:
            - {name: COVEY_NODES, value: "{{ .Release.Name }}:7101"}
            {{- if .Values.tls.enabled }}
            {{- include "covey.clientTls" . | nindent 12 }}
            {{- end }}
          resources:
            requests: {cpu: 100m, memory: 64Mi}
            limits: {memory: 256Mi}
      {{- if .Values.tls.enabled }}
          volumeMounts:
            - {name: tls, mountPath: /etc/covey/tls, readOnly: true}
      volumes:
        {{- include "covey.tlsVolume" (include "covey.nodeSecret" .) | nindent 8 }}
      {{- end }}
{{- end }}

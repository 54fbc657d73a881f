{{- define "covey.bindingPod" -}}
metadata:
  labels: {{ include "covey.labels" (list . "bind") }}
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  {{- include "covey.pod" . | nindent 2 }}
  containers:
    - name: bind
      {{- include "covey.container" . | nindent 6 }}
      command: ["true"]
      resources:
        requests: {cpu: 10m, memory: 32Mi}
        limits: {memory: 64Mi}
      volumeMounts:
        - {name: backups, mountPath: /backups}
  volumes:
    - name: backups
      persistentVolumeClaim: {claimName: {{ .Release.Name }}-backups}
{{- end }}

{{- if and .Values.backup.enabled (not .Values.backup.existingClaim) }}
{{- $claim := lookup "v1" "PersistentVolumeClaim" .Release.Namespace (print .Release.Name "-backups") }}
{{- if ne (dig "status" "phase" "" $claim) "Bound" }}
{{- $pod := include "covey.bindingPod" . -}}
# `helm --wait` waits for the backup claim, and most storage classes bind a claim only once a pod
# uses it. A hook would run too late.
apiVersion: batch/v1
kind: Job
metadata:
  # A job's pod cannot change, so another pod needs another name.
  name: {{ .Release.Name }}-bind-{{ sha256sum $pod | trunc 8 }}
spec:
  template:
    {{- $pod | nindent 4 }}
{{- end }}
{{- end }}

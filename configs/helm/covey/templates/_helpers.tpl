{{/* Parts that several objects share. */}}

{{/* Takes the root and a component. Released selectors have exactly these labels, and cannot change. */}}
{{- define "covey.labels" -}}
{app.kubernetes.io/name: {{ (first .).Release.Name | quote }}, app.kubernetes.io/component: {{ last . }}}
{{- end }}

{{/* The enabled ports for applications, apart from the native one, by name. */}}
{{- define "covey.protocolPorts" -}}
{{- range $name, $protocol := pick .Values "redis" "memcached" "dynamodb" }}
{{- if $protocol.enabled }}
{{ $name }}: {{ int $protocol.port }}
{{- end }}
{{- end }}
{{- with include "covey.redisClusterPort" . | int }}
redis-cluster: {{ . }}
{{- end }}
{{- end }}

{{/* The port for Redis Cluster clients, or 0. This repeats coveyd's default, because the Services must list the port. */}}
{{- define "covey.redisClusterPort" -}}
{{- $settings := .Values.settings.redis | default dict }}
{{- $port := add .Values.redis.port 11000 }}
{{- $taken := list (get $settings "sentinel-port" | int64) }}
{{- range pick .Values "memcached" "dynamodb" }}
{{- if .enabled }}
{{- $taken = append $taken (int64 .port) }}
{{- end }}
{{- end }}
{{- if hasKey $settings "cluster-port" }}
{{- $port = get $settings "cluster-port" | int64 }}
{{- else if or (gt $port 65535) (has $port $taken) }}
{{- $port = 0 }}
{{- end }}
{{- .Values.redis.enabled | ternary $port 0 }}
{{- end }}

{{/* The scheme of the HTTP port. */}}
{{- define "covey.httpScheme" -}}
{{ kindIs "bool" .Values.tls.http | ternary .Values.tls.http .Values.tls.enabled | ternary "https" "http" }}
{{- end }}

{{/* Not empty if nodes may share a machine. Pods that already do may have volumes that no other machine can mount. */}}
{{- define "covey.sharesMachines" -}}
{{- if kindIs "bool" .Values.placement.shareMachines }}
{{- .Values.placement.shareMachines | ternary "true" "" }}
{{- else }}
{{- $machines := list }}
{{- range $i := until (lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name | dig "spec" "replicas" 0 | int) }}
{{- $machines = append $machines (lookup "v1" "Pod" $.Release.Namespace (print $.Release.Name "-" $i) | dig "spec" "nodeName" "") | compact }}
{{- end }}
{{- eq (len $machines) (len (uniq $machines)) | ternary "" "true" }}
{{- end }}
{{- end }}

{{/* Not empty if this revision may delete data. Helm can carry a value over from the previous revision, where it was meant for another change. */}}
{{- define "covey.deletesData" -}}
{{- $before := lookup "v1" "ConfigMap" .Release.Namespace (print .Release.Name "-apply") | dig "data" "delete-data" "" }}
{{- if and .Values.deleteData (not $before) }}true{{ end }}
{{- end }}

{{- define "covey.nodeSecret" -}}
{{ .Values.tls.secret | default (print .Release.Name "-node-tls") }}
{{- end }}

{{- define "covey.pod" -}}
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with .Values.placement.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .Values.placement.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- end }}

{{- define "covey.container" -}}
{{- $image := .Values.image -}}
image: {{ print $image.repository (empty $image.digest | ternary (print ":" $image.tag) (print "@" $image.digest)) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- define "covey.clientTls" -}}
- {name: COVEY_TLS_CERT, value: /etc/covey/tls/tls.crt}
- {name: COVEY_TLS_KEY, value: /etc/covey/tls/tls.key}
- {name: COVEY_TLS_CA, value: /etc/covey/tls/ca.crt}
{{- end }}

{{/* Takes the name of a Secret. */}}
{{- define "covey.tlsVolume" -}}
# 288 is mode 0440. covey refuses a key that is world-readable, which is the default.
- name: tls
  secret: {secretName: {{ quote . }}, defaultMode: 288}
{{- end }}

{{/* Takes `storage` values. */}}
{{- define "covey.claim" -}}
accessModes: [ReadWriteOnce]
{{- with .className }}
storageClassName: {{ quote . }}
{{- end }}
resources:
  requests: {storage: {{ quote .size }}}
{{- end }}

{{/* Takes the root and a component. A ConfigMap with the component's script from files/. */}}
{{- define "covey.script" -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ (first .).Release.Name }}-{{ last . }}
data:
  {{ last . }}.sh: |
    {{- (first .).Files.Get (printf "files/%s.sh" (last .)) | trim | nindent 4 }}
{{- end }}

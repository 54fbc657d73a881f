{{/* The settings of a node, as environment variables and flags. */}}

{{/* A value as coveyd reads it. JSON prints large numbers in full, and Kubernetes expands $(NAME) unless the $ is doubled. */}}
{{- define "covey.text" -}}
{{ kindIs "string" . | ternary . (toRawJson .) | replace "$" "$$" }}
{{- end }}

{{- define "covey.variable" -}}
COVEYD_{{ join "_" . | replace "-" "_" | upper }}
{{- end }}

{{/* `keyspaces`, with the defaults of the ports that serve them. A port's defaults do not apply to another policy. */}}
{{- define "covey.keyspaces" -}}
{{- $needed := list }}
{{- if .Values.dynamodb.enabled }}
{{- $needed = append $needed (list .Values.dynamodb.keyspace (dict "policy" "linearizable" "ordered" true "splits" "auto")) }}
{{- end }}
{{- if .Values.memcached.enabled }}
{{- $needed = append $needed (list .Values.memcached.keyspace (dict "policy" "cache")) }}
{{- end }}
{{- if .Values.redis.enabled }}
{{- /* The setting is a list, or text with commas. */}}
{{- range regexFindAll "[A-Za-z0-9._-]+" (dig "redis" "databases" "default" .Values.settings | toString) -1 }}
{{- $needed = append $needed (list . (dict "policy" "linearizable")) }}
{{- end }}
{{- end }}
{{- $all := deepCopy .Values.keyspaces }}
{{- range $needed }}
{{- $defaults := last . }}
{{- $given := get $all (first .) | default dict }}
{{- if eq ($given.policy | default $defaults.policy) $defaults.policy }}
{{- $_ := set $all (first .) (mergeOverwrite $defaults $given) }}
{{- end }}
{{- end }}
{{- /* A cluster stores `serves` when it forms. Unlike `redis.databases`, it leaves an existing cluster's databases alone. */}}
{{- $chosen := dig "redis" "databases" "" .Values.settings }}
{{- range $all }}
{{- $chosen = or $chosen (hasPrefix "redis" (.serves | default "")) }}
{{- end }}
{{- if and .Values.redis.enabled (not $chosen) (eq $all.default.policy "linearizable") }}
{{- range $i := untilStep 1 16 1 }}
{{- $name := print "db" $i }}
{{- $_ := set $all $name (mergeOverwrite (dict "policy" "linearizable" "serves" (print "redis:" $i)) (get $all $name | default dict)) }}
{{- end }}
{{- end }}
{{- toJson $all }}
{{- end }}

{{/* A variable cannot spell every name, so keyspaces are flags. `default` uses variables, which patches of the plain manifests override. */}}
{{- define "covey.flags" -}}
{{- if (.Values.upgrade | default dict).migrate }}
- --migrate
{{- end }}
{{- range $name, $settings := omit (include "covey.keyspaces" . | fromJson) "default" }}
{{- range $key, $value := $settings }}
- {{ printf "--keyspaces.%s.%s=%s" $name $key (include "covey.text" $value) | quote }}
{{- end }}
{{- end }}
{{- end }}

{{- define "covey.ownVariables" -}}
{{- $name := .Release.Name -}}
- name: POD_NAME
  valueFrom: {fieldRef: {fieldPath: metadata.name}}
- name: POD_NAMESPACE
  valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
- {name: DOMAIN, value: "{{ $name }}.$(POD_NAMESPACE).svc"}
# The first three pods form the cluster and later pods join it. Leave this list unchanged when you scale.
- name: COVEYD_CLUSTER_MEMBERS
  value: {{ range $i := until 3 }}{{ if $i }},{{ end }}{{ $name }}-{{ $i }}={{ $name }}-{{ $i }}.$(DOMAIN):7101{{ end }}
- {name: COVEYD_CLUSTER_JOIN, value: "$(DOMAIN):7101"}
- {name: COVEYD_NODE_ADDRESS, value: "$(POD_NAME).$(DOMAIN)"}
- {name: COVEYD_NODE_LISTEN_ADDRESS, value: 0.0.0.0}
- {name: COVEYD_NODE_DATA_DIRECTORY, value: /var/lib/covey/data}
{{- if .Values.placement.racksFromZones }}
- name: COVEYD_NODE_RACK
  valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
{{- end }}
- {name: COVEYD_HTTP_ADDRESS, value: 0.0.0.0}
{{- if eq (include "covey.httpScheme" .) "https" }}
- {name: COVEYD_HTTP_TLS, value: "true"}
{{- end }}
- {name: COVEYD_REDIS_PORT, value: "{{ .Values.redis.enabled | ternary .Values.redis.port 0 | int }}"}
{{- range $section, $protocol := pick .Values "memcached" "dynamodb" }}
{{- if $protocol.enabled }}
- {name: COVEYD_{{ upper $section }}_PORT, value: "{{ int $protocol.port }}"}
- {name: COVEYD_{{ upper $section }}_KEYSPACE, value: {{ quote $protocol.keyspace }}}
{{- end }}
{{- end }}
{{- range $key, $value := (include "covey.keyspaces" . | fromJson).default }}
- {name: {{ include "covey.variable" (list "keyspaces" "default" $key) }}, value: {{ include "covey.text" $value | quote }}}
{{- end }}
# The autoscaler runs if the program is /usr/share/covey/scaling/kubernetes.sh, which needs autoscaler.yaml.
- {name: COVEYD_AUTOSCALE_PROGRAM, value: "{{ if .Values.autoscaler.enabled }}/usr/share/covey/scaling/kubernetes.sh{{ end }}"}
- {name: COVEYD_AUTOSCALE_MOST_NODES, value: "{{ int .Values.autoscaler.mostNodes }}"}
- {name: COVEY_STATEFULSET, value: {{ quote $name }}}
{{- if .Values.tls.enabled }}
- {name: COVEYD_SECURITY_CERTIFICATE, value: /etc/covey/tls/tls.crt}
- {name: COVEYD_SECURITY_KEY, value: /etc/covey/tls/tls.key}
- {name: COVEYD_SECURITY_CA_FILE, value: /etc/covey/tls/ca.crt}
- {name: COVEYD_SECURITY_CLIENT_CERTIFICATE, value: {{ .Values.tls.clientCertificate }}}
# For the `covey` command in the preStop hook and in `kubectl exec`.
{{ include "covey.clientTls" . }}
{{- else }}
- {name: COVEYD_SECURITY_INSECURE, value: "true"}
{{- end }}
{{- end }}

{{- define "covey.variables" -}}
{{- $own := include "covey.ownVariables" . }}
{{- /* The probes and Services depend on the defaults of these settings. */}}
{{- $fixed := list "node.name" "node.port" "http.port" "http.tls" "memcached.port" "dynamodb.port" }}
{{- $own }}
{{- range $section, $settings := .Values.settings }}
{{- range $key, $value := $settings }}
{{- $variable := include "covey.variable" (list $section $key) }}
{{- if or (regexMatch (printf `name: %s\b` $variable) $own) (has (print $section "." $key) $fixed) }}
{{- fail (printf "the chart manages %s.%s: remove it from `settings`, and see values.yaml" $section $key) }}
{{- end }}
- {name: {{ $variable }}, value: {{ include "covey.text" $value | quote }}}
{{- end }}
{{- end }}
{{- end }}

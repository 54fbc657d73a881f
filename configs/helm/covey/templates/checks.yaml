{{- /* Refuses combinations of values that cannot work. values.schema.json checks single values. */}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,39}$" .Release.Name) }}
{{- fail "the release names Services and pods: use up to 40 characters from a-z 0-9 -, starting with a letter" }}
{{- end }}
{{- $ports := concat (list 7101.0 7201.0) (include "covey.protocolPorts" . | fromYaml | values) }}
{{- if ne (len $ports) (len (uniq $ports)) }}
{{- fail "give redis, memcached, dynamodb and settings.redis.cluster-port different ports, other than 7101 and 7201" }}
{{- end }}
{{- if and (or .Values.tls.http .Values.access.users) (not .Values.tls.enabled) }}
{{- fail "tls.http and access.users need TLS: set tls.enabled" }}
{{- end }}
{{- if and .Values.access.users .Values.monitoring.enabled (eq (include "covey.httpScheme" .) "http") }}
{{- fail "with access.users, Prometheus logs in with a certificate: remove tls.http" }}
{{- end }}
{{- if and .Values.autoscaler.enabled .Values.placement.racksFromZones }}
{{- fail "the autoscaler needs one StatefulSet per rack: switch off autoscaler.enabled or placement.racksFromZones" }}
{{- end }}
{{- if not .Values.autoscaler.enabled }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name | dig "spec" "replicas" 0 | int }}
{{- range $i := untilStep (int .Values.replicas) $running 1 }}
{{- $pod := print $.Release.Name "-" $i }}
{{- /* A pod is not ready once it has been decommissioned. */}}
{{- range lookup "v1" "Pod" $.Release.Namespace $pod | dig "status" "conditions" list }}
{{- if and (eq .type "Ready") (eq .status "True") }}
{{- fail (printf "%s is still a member: run `covey decommission %s` before you lower replicas, or set replicas to %d" $pod $pod $running) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- if and .Values.triggers (not .Values.dynamodb.enabled) }}
{{- fail "triggers need the DynamoDB port: set dynamodb.enabled" }}
{{- end }}
{{- range $label, $_ := include "covey.labels" (list . "node") | fromYaml }}
{{- if hasKey ($.Values.podLabels | default dict) $label }}
{{- fail (printf "the chart selects pods by %s: remove it from podLabels" $label) }}
{{- end }}
{{- end }}
{{- $names := list }}
{{- $roles := list }}
{{- range .Values.access.users }}
{{- if has .name $names }}
{{- fail (printf "access.users lists %s twice: remove one" .name) }}
{{- end }}
{{- if not (or .certificate .passwordKey) }}
{{- fail (printf "the user %s cannot log in: set certificate or passwordKey" .name) }}
{{- end }}
{{- if and $.Values.backup.keySecret (eq .name $.Values.backup.user) (ne (.role | default "none") "admin") }}
{{- fail (printf "only an administrator can use backup.keySecret: give the user %s the role admin" .name) }}
{{- end }}
{{- $names = append $names .name }}
{{- $roles = append $roles .role }}
{{- end }}
{{- if and $names (not (has "admin" $roles)) }}
{{- fail "access control needs an administrator: give one of access.users the role admin" }}
{{- end }}

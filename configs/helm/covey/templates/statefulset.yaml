{{- $labels := include "covey.labels" (list . "node") }}
{{- $scheme := include "covey.httpScheme" . | upper }}
{{- $affinity := deepCopy (.Values.placement.affinity | default dict) }}
{{- if not (include "covey.sharesMachines" .) }}
{{- $key := "requiredDuringSchedulingIgnoredDuringExecution" }}
{{- $apart := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (fromYaml $labels)) }}
{{- $terms := append (dig "podAntiAffinity" $key list $affinity) $apart }}
{{- $affinity = mergeOverwrite $affinity (dict "podAntiAffinity" (dict $key $terms)) }}
{{- end }}
{{- $wait := int .Values.rollout.stopWaitSeconds }}
{{- $replicas := .Values.replicas }}
{{- /* An upgrade must not remove the pods that the autoscaler has added. */}}
{{- if .Values.autoscaler.enabled }}
{{- $replicas = lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name | dig "spec" "replicas" $replicas }}
{{- end -}}
# The nodes.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ quote .Release.Name }}
spec:
  # Before you lower this, run `covey decommission` for each pod that will be removed.
  replicas: {{ int $replicas }}
  serviceName: {{ quote .Release.Name }}
  # A pod is ready only with a majority, so none may wait for another to start.
  podManagementPolicy: Parallel
  # With Parallel, a RollingUpdate would delete a pod while another is down. The rollout pod
  # replaces outdated pods instead. The null removes the old strategy's defaults in a client-side apply.
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  minReadySeconds: 10
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      labels: {{ with .Values.podLabels }}{{ merge (fromYaml $labels) . | toJson }}{{ else }}{{ $labels }}{{ end }}
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      serviceAccountName: {{ quote .Release.Name }}
      # {{ $wait }} s for the preStop hook, and 180 s for the node to drain requests and save its state.
      terminationGracePeriodSeconds: {{ add $wait 180 }}
      {{- include "covey.pod" . | nindent 6 }}
      {{- with $affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      topologySpreadConstraints:
        {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: {{ $.Values.placement.whenUnsatisfiable }}
          labelSelector:
            matchLabels: {{ $labels }}
        {{- end }}
      containers:
        - name: covey
          {{- include "covey.container" . | nindent 10 }}
          {{- with include "covey.flags" . }}
          args:
            {{- trim . | nindent 12 }}
          {{- end }}
          env:
            {{- include "covey.variables" . | nindent 12 }}
          ports:
            - {name: native, containerPort: 7101}
            {{- range $name, $port := include "covey.protocolPorts" . | fromYaml }}
            - {name: {{ $name }}, containerPort: {{ $port }}}
            {{- end }}
            - {name: http, containerPort: 7201}
          # Succeeds during recovery and while the node waits for others, so there is no
          # startup probe.
          livenessProbe:
            httpGet: {path: /health/live, port: http, scheme: {{ $scheme }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Also fails on a pod that is cut off from the majority. Nodes find each other
          # through the headless Service, which ignores readiness.
          readinessProbe:
            httpGet: {path: /health/{{ ternary "ready" "serving" .Values.standby }}, port: http, scheme: {{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 5
          # A pod is ready before it has received the writes that it missed. A serving node
          # therefore delays its own stop until all other members have caught up. The node's
          # certificate need not name the loopback address.
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - >-
                    if curl --fail --silent --max-time 5 --insecure {{ lower $scheme }}://127.0.0.1:7201/health/ready;
                    then covey may-stop "$POD_NAME" --wait-s {{ $wait }}; fi
          resources:
            {{- $resources := deepCopy .Values.resources }}
            {{- with ($resources.limits).memory }}
            {{- $resources = merge $resources (dict "requests" (dict "memory" .)) }}
            {{- end }}
            {{- toYaml $resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/covey}
      {{- if .Values.tls.enabled }}
            - {name: tls, mountPath: /etc/covey/tls, readOnly: true}
      volumes:
        {{- include "covey.tlsVolume" (include "covey.nodeSecret" .) | nindent 8 }}
      {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        {{- include "covey.claim" .Values.storage | nindent 8 }}
---
# Keys have three replicas, and a quorum needs two of them.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ quote .Release.Name }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ $labels }}
---
# Has no permissions without autoscaler.yaml.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ quote .Release.Name }}

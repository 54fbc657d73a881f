# Generated from configs/helm/covey by `make manifests`.
# Keys have three replicas, and a quorum needs two of them.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "covey"
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: "covey", app.kubernetes.io/component: node}
---
# Has no permissions without autoscaler.yaml.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: "covey"
---
# The nodes.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "covey"
spec:
  # Before you lower this, run `covey decommission` for each pod that will be removed.
  replicas: 3
  serviceName: "covey"
  # A pod is ready only with a majority, so none may wait for another to start.
  podManagementPolicy: Parallel
  # With Parallel, a RollingUpdate would delete a pod while another is down. The rollout pod
  # replaces outdated pods instead. The null removes the old strategy's defaults in a client-side apply.
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  minReadySeconds: 10
  selector:
    matchLabels: {app.kubernetes.io/name: "covey", app.kubernetes.io/component: node}
  template:
    metadata:
      labels: {app.kubernetes.io/name: "covey", app.kubernetes.io/component: node}
    spec:
      serviceAccountName: "covey"
      # 300 s for the preStop hook, and 180 s for the node to drain requests and save its state.
      terminationGracePeriodSeconds: 480
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - labelSelector:
              matchLabels:
                app.kubernetes.io/component: node
                app.kubernetes.io/name: covey
            topologyKey: kubernetes.io/hostname
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: "covey", app.kubernetes.io/component: node}
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: "covey", app.kubernetes.io/component: node}
      containers:
        - name: covey
          image: "localhost/covey:latest"
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          args:
            - "--keyspaces.db1.policy=linearizable"
            - "--keyspaces.db1.serves=redis:1"
            - "--keyspaces.db10.policy=linearizable"
            - "--keyspaces.db10.serves=redis:10"
            - "--keyspaces.db11.policy=linearizable"
            - "--keyspaces.db11.serves=redis:11"
            - "--keyspaces.db12.policy=linearizable"
            - "--keyspaces.db12.serves=redis:12"
            - "--keyspaces.db13.policy=linearizable"
            - "--keyspaces.db13.serves=redis:13"
            - "--keyspaces.db14.policy=linearizable"
            - "--keyspaces.db14.serves=redis:14"
            - "--keyspaces.db15.policy=linearizable"
            - "--keyspaces.db15.serves=redis:15"
            - "--keyspaces.db2.policy=linearizable"
            - "--keyspaces.db2.serves=redis:2"
            - "--keyspaces.db3.policy=linearizable"
            - "--keyspaces.db3.serves=redis:3"
            - "--keyspaces.db4.policy=linearizable"
            - "--keyspaces.db4.serves=redis:4"
            - "--keyspaces.db5.policy=linearizable"
            - "--keyspaces.db5.serves=redis:5"
            - "--keyspaces.db6.policy=linearizable"
            - "--keyspaces.db6.serves=redis:6"
            - "--keyspaces.db7.policy=linearizable"
            - "--keyspaces.db7.serves=redis:7"
            - "--keyspaces.db8.policy=linearizable"
            - "--keyspaces.db8.serves=redis:8"
            - "--keyspaces.db9.policy=linearizable"
            - "--keyspaces.db9.serves=redis:9"
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - {name: DOMAIN, value: "covey.$(POD_NAMESPACE).svc"}
            # The first three pods form the cluster and later pods join it. Leave this list unchanged when you scale.
            - name: COVEYD_CLUSTER_MEMBERS
              value: covey-0=covey-0.$(DOMAIN):7101,covey-1=covey-1.$(DOMAIN):7101,covey-2=covey-2.$(DOMAIN):7101
            - {name: COVEYD_CLUSTER_JOIN, value: "$(DOMAIN):7101"}
            - {name: COVEYD_NODE_ADDRESS, value: "$(POD_NAME).$(DOMAIN)"}
            - {name: COVEYD_NODE_LISTEN_ADDRESS, value: 0.0.0.0}
            - {name: COVEYD_NODE_DATA_DIRECTORY, value: /var/lib/covey/data}
            - {name: COVEYD_HTTP_ADDRESS, value: 0.0.0.0}
            - {name: COVEYD_HTTP_TLS, value: "true"}
            - {name: COVEYD_REDIS_PORT, value: "6379"}
            - {name: COVEYD_KEYSPACES_DEFAULT_POLICY, value: "linearizable"}
            # The autoscaler runs if the program is /usr/share/covey/scaling/kubernetes.sh, which needs autoscaler.yaml.
            - {name: COVEYD_AUTOSCALE_PROGRAM, value: ""}
            - {name: COVEYD_AUTOSCALE_MOST_NODES, value: "12"}
            - {name: COVEY_STATEFULSET, value: "covey"}
            - {name: COVEYD_SECURITY_CERTIFICATE, value: /etc/covey/tls/tls.crt}
            - {name: COVEYD_SECURITY_KEY, value: /etc/covey/tls/tls.key}
            - {name: COVEYD_SECURITY_CA_FILE, value: /etc/covey/tls/ca.crt}
            - {name: COVEYD_SECURITY_CLIENT_CERTIFICATE, value: required}
            # For the `covey` command in the preStop hook and in `kubectl exec`.
            - {name: COVEY_TLS_CERT, value: /etc/covey/tls/tls.crt}
            - {name: COVEY_TLS_KEY, value: /etc/covey/tls/tls.key}
            - {name: COVEY_TLS_CA, value: /etc/covey/tls/ca.crt}
            - {name: COVEYD_CLUSTER_NAME, value: "covey"}
            - {name: COVEYD_LIMITS_VALUE_BYTES, value: "16777216"}
            - {name: COVEYD_REDIS_CLUSTER, value: "false"}
            - {name: COVEYD_RUNTIME_WORKERS, value: "2"}
          ports:
            - {name: native, containerPort: 7101}
            - {name: redis, containerPort: 6379}
            - {name: redis-cluster, containerPort: 17379}
            - {name: http, containerPort: 7201}
          # Succeeds during recovery and while the node waits for others, so there is no
          # startup probe.
          livenessProbe:
            httpGet: {path: /health/live, port: http, scheme: HTTPS}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Also fails on a pod that is cut off from the majority. Nodes find each other
          # through the headless Service, which ignores readiness.
          readinessProbe:
            httpGet: {path: /health/serving, port: http, scheme: HTTPS}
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
                    if curl --fail --silent --max-time 5 --insecure https://127.0.0.1:7201/health/ready;
                    then covey may-stop "$POD_NAME" --wait-s 300; fi
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: "1"
              memory: 2Gi
          volumeMounts:
            - {name: data, mountPath: /var/lib/covey}
            - {name: tls, mountPath: /etc/covey/tls, readOnly: true}
      volumes:
        # 288 is mode 0440. covey refuses a key that is world-readable, which is the default.
        - name: tls
          secret: {secretName: "covey-node-tls", defaultMode: 288}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: "20Gi"}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: covey-rollout
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: covey-rollout
data:
  rollout.sh: |
    #!/bin/sh
    # Replaces the outdated pods of the StatefulSet $1 by evicting them, which the disruption budget
    # refuses while another pod is not ready. A pod that is itself the only unready one can be evicted,
    # so correcting a bad change repairs the pod that it broke.
    set -u
    set_name=$1
    account=/var/run/secrets/kubernetes.io/serviceaccount
    namespace=$(cat "$account/namespace")
    said=

    api() { # api GROUP RESOURCE [CURL OPTION...]: sets $reply
      url=https://kubernetes.default.svc/$1/namespaces/$namespace/$2
      shift 2
      # The token goes through stdin to keep it out of the process list.
      reply=$(echo "Authorization: Bearer $(cat "$account/token")" |
        curl --silent --show-error --fail-with-body --max-time 30 --cacert "$account/ca.crt" \
          --header @- --header 'Accept: application/yaml' "$@" "$url" 2>&1)
    }

    field() { printf '%s\n' "$reply" | sed -n "/^$1:/,/^[a-z]/s/^  $2: //p"; }
    reason() { printf '%s\n' "$reply" | sed -n 's/^message: //p; s/^curl: //p' | tr '\n' ' '; }

    # The UID keeps a replacement of the same name from being evicted.
    evict() {
      api api/v1 "pods/$1/eviction" --header 'Content-Type: application/json' --data "{
        \"apiVersion\": \"policy/v1\", \"kind\": \"Eviction\", \"metadata\": {\"name\": \"$1\"},
        \"deleteOptions\": {\"preconditions\": {\"uid\": \"$(field metadata uid)\"}}}"
    }

    # Evicts at most one pod, and sets $state.
    step() {
      api apis/apps/v1 "statefulsets/$set_name" || { state="cannot read $set_name: $(reason)" && return; }
      [ "$(field metadata generation)" = "$(field status observedGeneration)" ] || return
      ordinal=$(field spec replicas)
      revision=$(field status updateRevision)
      ready=$(field status readyReplicas)
      if [ "$(field status updatedReplicas)" = "$ordinal" ]; then
        state="all pods are up to date, and ${ready:-0} of $ordinal are ready"
        return
      fi
      # The budget ignores minReadySeconds.
      [ "${ready:-0}" = "$(field status availableReplicas)" ] || return
      while [ "$ordinal" -gt 0 ]; do
        ordinal=$((ordinal - 1))
        pod=$set_name-$ordinal
        api api/v1 "pods/$pod" || { state="cannot read $pod: $(reason)" && continue; }
        [ -z "$(field metadata deletionTimestamp)" ] || continue
        [ "$(field metadata '  controller-revision-hash')" != "$revision" ] || continue
        evict "$pod" && state="evicted $pod for the revision $revision" && return
        state="waiting to evict $pod: $(reason)"
      done
    }

    trap 'exit 0' TERM
    while true; do
      state=$said
      step
      [ "$state" = "$said" ] || echo "$state"
      said=$state
      sleep "$PAUSE_SECONDS" &
      wait
    done
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: covey-rollout
rules:
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: ["covey"], verbs: [get]}
  # Not limited by name, because the StatefulSet can be scaled without changing this role.
  - {apiGroups: [""], resources: [pods], verbs: [get]}
  - {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: covey-rollout
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: covey-rollout}
subjects:
  - {kind: ServiceAccount, name: covey-rollout}
---
# Replaces outdated nodes, one at a time and only while the others are ready.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: covey-rollout
spec:
  replicas: 1
  selector:
    matchLabels: {app.kubernetes.io/name: "covey", app.kubernetes.io/component: rollout}
  template:
    metadata:
      labels: {app.kubernetes.io/name: "covey", app.kubernetes.io/component: rollout}
      # Restarts the pod when its script changes.
      annotations: {checksum/script: "3709c3fc85937c1407e43ff1db19fef5fe7c37b3d3a0e0f93b9d37216d79506b"}
    spec:
      serviceAccountName: covey-rollout
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: rollout
          image: "localhost/covey:latest"
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          command: [sh, /etc/covey/scripts/rollout.sh, "covey"]
          env:
            - {name: PAUSE_SECONDS, value: "5"}
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 64Mi}
          volumeMounts:
            - {name: scripts, mountPath: /etc/covey/scripts, readOnly: true}
      volumes:
        - name: scripts
          configMap: {name: covey-rollout}

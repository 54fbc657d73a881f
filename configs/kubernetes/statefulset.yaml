apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: covey
spec:
  # Before you lower this, run `covey decommission` for each pod that will be removed.
  replicas: 3
  serviceName: covey
  # The cluster forms once the first three pods are running, so none may wait for another.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {app.kubernetes.io/name: covey, app.kubernetes.io/component: node}
  template:
    metadata:
      labels: {app.kubernetes.io/name: covey, app.kubernetes.io/component: node}
    spec:
      serviceAccountName: covey
      enableServiceLinks: false
      # 300 s for the preStop hook, and 180 s for the node to drain requests and save its state.
      terminationGracePeriodSeconds: 480
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      # ScheduleAnyway lets a one-machine cluster run. In production, use DoNotSchedule.
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: covey, app.kubernetes.io/component: node}
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: covey, app.kubernetes.io/component: node}
      containers:
        - name: covey
          image: localhost/covey
          imagePullPolicy: IfNotPresent
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - {name: DOMAIN, value: "covey.$(POD_NAMESPACE).svc"}

            # The first three pods form the cluster and later pods join it. Leave this list
            # unchanged when you scale.
            - name: COVEYD_CLUSTER_MEMBERS
              value: covey-0=covey-0.$(DOMAIN):7101,covey-1=covey-1.$(DOMAIN):7101,covey-2=covey-2.$(DOMAIN):7101
            - {name: COVEYD_CLUSTER_JOIN, value: "$(DOMAIN):7101"}
            - {name: COVEYD_NODE_ADDRESS, value: "$(POD_NAME).$(DOMAIN)"}
            - {name: COVEYD_NODE_LISTEN_ADDRESS, value: 0.0.0.0}
            - {name: COVEYD_NODE_DATA_DIRECTORY, value: /var/lib/covey/data}
            # Raise it with the CPU request. Without a CPU limit, the default is every core of the machine.
            - {name: COVEYD_RUNTIME_WORKERS, value: "2"}
            - {name: COVEYD_HTTP_ADDRESS, value: 0.0.0.0}
            - {name: COVEYD_SECURITY_CERTIFICATE, value: /etc/covey/tls/tls.crt}
            - {name: COVEYD_SECURITY_KEY, value: /etc/covey/tls/tls.key}
            - {name: COVEYD_SECURITY_CA_FILE, value: /etc/covey/tls/ca.crt}

            # Redis clients see a standalone server with one linearizable database.
            - {name: COVEYD_REDIS_CLUSTER, value: "false"}
            - {name: COVEYD_KEYSPACES_DEFAULT_POLICY, value: linearizable}

            # To enable the autoscaler, apply autoscaler.yaml and set the program to
            # /usr/share/covey/scaling/kubernetes.sh.
            - {name: COVEYD_AUTOSCALE_PROGRAM, value: ""}
            - {name: COVEYD_AUTOSCALE_MOST_NODES, value: "12"}
            - {name: COVEY_STATEFULSET, value: covey}

            # For the `covey` command in the preStop hook and in `kubectl exec`.
            - {name: COVEY_TLS_CERT, value: /etc/covey/tls/tls.crt}
            - {name: COVEY_TLS_KEY, value: /etc/covey/tls/tls.key}
            - {name: COVEY_TLS_CA, value: /etc/covey/tls/ca.crt}
          ports:
            - {name: native, containerPort: 7101}
            - {name: redis, containerPort: 6379}
            - {name: http, containerPort: 7201}
          # Succeeds during recovery and while the node waits for others, so there is no
          # startup probe.
          livenessProbe:
            httpGet: {path: /health/live, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Also fails on a pod that is cut off from the majority. Nodes find each other
          # through the headless Service, which ignores readiness.
          readinessProbe:
            httpGet: {path: /health/serving, port: http}
            periodSeconds: 2
            timeoutSeconds: 5
          # A pod is ready before it has received the writes that it missed. A serving node
          # therefore delays its own stop until all other members have caught up.
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - >-
                    if curl --fail --silent --max-time 5 http://127.0.0.1:7201/health/ready;
                    then covey may-stop "$POD_NAME" --wait-s 300; fi
          resources:
            requests: {cpu: "1", memory: 2Gi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/covey}
            - {name: tls, mountPath: /etc/covey/tls, readOnly: true}
      volumes:
        # 288 is mode 0440. covey refuses a key that is world-readable, which is the default.
        - name: tls
          secret: {secretName: covey-node-tls, defaultMode: 288}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
---
# Keys have three replicas, and a quorum needs two of them.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: covey
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: covey, app.kubernetes.io/component: node}
---
# Has no permissions unless autoscaler.yaml is applied.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: covey

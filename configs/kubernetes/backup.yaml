# A nightly backup. The first is full, and later ones are incremental. Nothing deletes old
# backups: see docs/how-to/backup.md#schedule-backups.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: covey-backup
spec:
  schedule: "17 3 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        metadata:
          labels: {app.kubernetes.io/name: covey, app.kubernetes.io/component: backup}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 65532
            runAsGroup: 65532
            fsGroup: 65532
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: {type: RuntimeDefault}
          containers:
            - name: backup
              image: localhost/covey
              imagePullPolicy: IfNotPresent
              command: [covey, backup, /backups/covey]
              env:
                - {name: COVEY_NODES, value: "covey-client:7101"}
                - {name: COVEY_TLS_CERT, value: /etc/covey/tls/tls.crt}
                - {name: COVEY_TLS_KEY, value: /etc/covey/tls/tls.key}
                - {name: COVEY_TLS_CA, value: /etc/covey/tls/ca.crt}
              resources:
                requests: {cpu: 250m, memory: 256Mi}
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              volumeMounts:
                - {name: backups, mountPath: /backups}
                - {name: tls, mountPath: /etc/covey/tls, readOnly: true}
          volumes:
            - name: backups
              persistentVolumeClaim: {claimName: covey-backups}
            # 288 is mode 0440.
            - name: tls
              secret: {secretName: covey-backup-tls, defaultMode: 288}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: covey-backups
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 50Gi}

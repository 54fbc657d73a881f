# Generated from configs/helm/covey by `make manifests`.
apiVersion: v1
kind: ConfigMap
metadata:
  name: covey-backup
data:
  backup.sh: |
    #!/bin/sh
    # Takes a backup in the directory $1, and deletes the backups older than $KEEP_CHAINS valid full ones.
    # Further arguments are options of `covey backup`.
    set -eu
    directory=$1
    shift

    # Sets $backups to the lines of `covey verify`, newest first.
    verify() {
      code=0
      table=$(covey verify "$directory" 2>&1) || code=$?
      case $code in
      0 | 1 | 3) backups=$(echo "$table" | grep '^[0-9-]*T[0-9-]*Z ' | sort -r) ;;
      *) echo "covey verify exited with code $code: $table" >&2 && exit 1 ;;
      esac
    }

    # A valid incremental backup has its base in the second column, and a full one its number of keys.
    is_valid_full() { echo "$1" | grep -Eq '^[^ ]+ +[0-9]+ .* sound$'; }
    newest_is_valid() { echo "$backups" | head -n 1 | grep -q ' sound$'; }

    needs_full() {
      newest_is_valid || return 0
      length=$(echo "$backups" | awk '$2 ~ /^[0-9]+$/ {print NR; exit}')
      [ "$length" -ge "$CHAIN_LENGTH" ]
    }

    cluster_of() { grep -s '^  "cluster": ' "$directory/$1/manifest.json"; }

    # Other files stay, under a name that covey does not take for a backup.
    delete() {
      find "$directory/$1" -maxdepth 1 -type f -name '*.rows' -exec rm {} + &&
        rm "$directory/$1/manifest.json" &&
        { rmdir "$directory/$1" 2>/dev/null || mv "$directory/$1" "$directory/$1.other-files"; } &&
        echo "deleted the backup $1"
    }

    # Deletes the newest first, so that an interruption leaves no backup without its base.
    prune() {
      [ "$KEEP_CHAINS" -gt 0 ] && newest_is_valid || return 0
      cluster=$(cluster_of "${backups%% *}")
      kept=0
      echo "$backups" | while read -r id state; do
        if [ -L "$directory/$id" ] || [ "$(cluster_of "$id")" != "$cluster" ]; then
          continue
        elif [ "$kept" -ge "$KEEP_CHAINS" ]; then
          delete "$id" || { echo "cannot delete $id, so older backups stay too; delete it yourself" >&2 && break; }
        elif is_valid_full "$id $state"; then
          kept=$((kept + 1))
        fi
      done
    }

    verify
    echo "$backups" | grep -v -e ' sound$' -e '^$' | sed 's/^/damaged: /' >&2
    # Pruning first lets a lower $KEEP_CHAINS free a volume that is too full for another backup.
    prune
    needs_full || exec covey backup "$directory" --rate "$RATE_MB" "$@"
    covey backup "$directory" --rate "$RATE_MB" --full "$@"
    verify
    newest_is_valid || { echo "the new backup is damaged; check the volume: $table" >&2 && exit 1; }
    prune
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: covey-backups
  annotations: {helm.sh/resource-policy: keep}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: "50Gi"}
---
# Scheduled backups, in chains of one full backup and the incremental ones after it.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: covey-backup
spec:
  schedule: "17 3 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # A job that never ends would keep all later ones from starting.
      activeDeadlineSeconds: 21600
      backoffLimit: 2
      template:
        metadata:
          labels: {app.kubernetes.io/name: "covey", app.kubernetes.io/component: backup}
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
              image: "localhost/covey:latest"
              imagePullPolicy: IfNotPresent
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              command: [sh, /etc/covey/scripts/backup.sh, /backups/covey]
              env:
                - {name: CHAIN_LENGTH, value: "50"}
                # Backups older than this many valid full backups are deleted. 0 keeps all.
                - {name: KEEP_CHAINS, value: "0"}
                - {name: RATE_MB, value: "20"}
                - {name: COVEY_NODES, value: "covey-client:7101"}
                - {name: COVEY_TLS_CERT, value: /etc/covey/tls/tls.crt}
                - {name: COVEY_TLS_KEY, value: /etc/covey/tls/tls.key}
                - {name: COVEY_TLS_CA, value: /etc/covey/tls/ca.crt}
              resources:
                requests:
                  cpu: 250m
                  memory: 256Mi
              volumeMounts:
                - {name: backups, mountPath: /backups}
                - {name: scripts, mountPath: /etc/covey/scripts, readOnly: true}
                - {name: tls, mountPath: /etc/covey/tls, readOnly: true}
          volumes:
            - name: backups
              persistentVolumeClaim: {claimName: "covey-backups"}
            - name: scripts
              configMap: {name: covey-backup}
            # 288 is mode 0440. covey refuses a key that is world-readable, which is the default.
            - name: tls
              secret: {secretName: "covey-backup-tls", defaultMode: 288}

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

# Generated from configs/helm/covey by `make manifests`.
# Scrapes the nodes, for the Prometheus Operator.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: "covey"
  labels: {}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: "covey", app.kubernetes.io/component: node}
  podMetricsEndpoints:
    - port: http
      interval: "30s"
      # The alerts expect this job. A pod keeps its name, but not its address, when it is replaced.
      relabelings:
        - {action: replace, targetLabel: job, replacement: covey}
        - {action: replace, targetLabel: instance, sourceLabels: [namespace, pod], separator: /}
      scheme: https
      tlsConfig:
        serverName: covey-client.covey.svc
        ca: {secret: {name: "covey-node-tls", key: ca.crt}}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: "covey"
  labels: {}
spec:
  groups:
    - name: covey-first-backup
      rules:
        - alert: CoveyNeverBackedUp
          expr: >-
            absent(covey_last_backup_timestamp_seconds{job="covey", namespace="covey",
            pod=~"covey-[0-9]+"} > 0)
          for: "26h"
          labels: {severity: ticket, namespace: "covey", statefulset: "covey"}
          annotations:
            summary: "covey/covey has scheduled backups, but none has succeeded"
            action: >-
              Run 'kubectl -n covey describe cronjob covey-backup', and read the events and
              the log of its last job. Check its claim, its certificate and its user's rights.
            runbook: docs/how-to/kubernetes.md#back-up
    - name: covey
      rules:
      - alert: CoveyNodeSilent
        annotations:
          action: Check its log (/var/log/covey/covey.log, or the container's output)
            and restart it. If its disk or machine is permanently lost, replace the node.
            Keys stay available while a majority of their replicas is up.
          runbook: docs/how-to/recover.md#restart-a-failed-node
          summary: '{{ $labels.instance }} is not responding to scrapes'
        expr: up{job="covey"} == 0
        for: 2m
        labels:
          severity: page
      - alert: CoveyNodeRestarts
        annotations:
          action: Read its log before each start. If the log names no error, check whether
            the kernel or the container's memory limit has killed the process.
          runbook: docs/how-to/recover.md#restart-a-failed-node
          summary: '{{ $labels.instance }} has restarted {{ $value }} times within an
            hour'
        expr: resets(covey_uptime_seconds[1h]) > 3
        labels:
          severity: ticket
      - alert: CoveyMemberUnreachable
        annotations:
          action: Run 'covey members'. If no node can reach the member, it is down and
            must be restarted. If some nodes can, check the network and the TLS certificates
            between these two nodes.
          runbook: docs/how-to/monitor.md#check-the-members
          summary: '{{ $labels.instance }} has no connection to {{ $labels.member }}'
        expr: covey_member_up == 0
        for: 2m
        labels:
          severity: page
      - alert: CoveyDataCentreGone
        annotations:
          action: If the nodes there are running, fix the network between the data centres.
            The other data centres keep serving LOCAL consistency levels and store hints
            for up to 'hints.max-age-s'. Anti-entropy repair copies older writes.
          runbook: docs/how-to/recover.md#handle-a-data-centre-outage
          summary: '{{ $labels.instance }} cannot reach any node in data centre {{ $labels.data_centre
            }}'
        expr: covey_data_centre_members_up == 0
        for: 2m
        labels:
          severity: page
      - alert: CoveyDataCentreBehind
        annotations:
          action: Run 'covey status' to see the hint backlog and 'covey members' to find
            nodes that are down. If all are up, check the bandwidth between the data centres
            and the replay rates in the [hints] settings.
          runbook: docs/how-to/monitor.md#monitor-several-data-centres
          summary: Data centre {{ $labels.data_centre }} is up to {{ $value | humanizeDuration
            }} behind
        expr: max by (data_centre) (covey_data_centre_hints_waiting_seconds) > 900
        for: 15m
        labels:
          severity: ticket
      - alert: CoveyRequestsFail
        annotations:
          action: 'Run ''covey members'' to find nodes that are down or have a full disk,
            and ''covey clients'' on this node to find its busiest clients. The outcome
            "refused" means overload: add nodes or reduce the load.'
          runbook: docs/how-to/troubleshoot.md#requests-fail
          summary: '{{ $labels.instance }}: over 1% of {{ $labels.verb }}s in {{ $labels.keyspace
            }} end as {{ $labels.outcome }}'
        expr: |-
          sum by (instance, keyspace, verb, outcome) (
            rate(covey_request_duration_seconds_count{outcome=~"failed|timed_out|refused"}[2m]))
          / ignoring (outcome) group_left sum by (instance, keyspace, verb) (
            rate(covey_request_duration_seconds_count[2m])) > 0.01
          unless on (instance, keyspace, outcome) label_replace(
            rate(covey_keyspace_quota_rejections_total[5m]) > 0 or rate(covey_table_quota_rejections_total[5m]) > 0,
            "outcome", "refused", "", "")
        for: 5m
        labels:
          severity: page
      - alert: CoveyPortFails
        annotations:
          action: All their requests fail. Run 'covey --node HOST:PORT status', which
            names each port and the command that fixes it.
          runbook: docs/how-to/keyspaces.md#serve-a-keyspace-on-a-port
          summary: '{{ $labels.instance }}: {{ $value }} ports or Redis databases have
            no suitable keyspace'
        expr: covey_ports_failing > 0
        for: 2m
        labels:
          severity: page
      - alert: CoveyPortFull
        annotations:
          action: Run 'covey --node HOST:PORT clients' to find an application that leaks
            connections. Restart it, or raise the port's limit, which the node's log names.
          runbook: docs/how-to/troubleshoot.md#a-port-is-full
          summary: '{{ $labels.instance }} refuses clients because a port has too many
            connections'
        expr: covey_ports_full > 0
        for: 2m
        labels:
          severity: page
      - alert: CoveySlow
        annotations:
          action: The cause can be on another node. Run 'covey top --once' to find an
            expensive script, command or key, and 'covey status' to find a sick node.
            If all nodes are busy, add nodes or reduce the load.
          runbook: docs/how-to/troubleshoot.md#requests-are-slow
          summary: '{{ $labels.instance }}: p99 latency is above 500 ms'
        expr: |-
          histogram_quantile(0.99, sum by (instance, le) (
            rate(covey_request_duration_seconds_bucket{outcome="ok"}[5m]))) > 0.5
        for: 10m
        labels:
          severity: ticket
      - alert: CoveyDiskFillsUp
        annotations:
          action: A node with a full disk rejects writes but still serves reads. Grow
            the file system, delete data, or add a node.
          runbook: docs/how-to/troubleshoot.md#a-disk-is-full
          summary: '{{ $labels.instance }}: the disk has less than 2 GB free or is predicted
            to fill within a day'
        expr: |-
          covey_engine_disk_free_bytes < 2e9 or (predict_linear(covey_engine_disk_free_bytes[6h], 86400) < 0
            and covey_engine_disk_free_bytes < max_over_time(covey_engine_disk_free_bytes[1d]) / 2)
        for: 15m
        labels:
          severity: page
      - alert: CoveyDiskFull
        annotations:
          action: The node still serves reads and deletes. Grow the file system, delete
            data, or add a node. Never delete files in the data directory.
          runbook: docs/how-to/troubleshoot.md#a-disk-is-full
          summary: '{{ $labels.instance }} rejects writes because its disk is full'
        expr: covey_disk_full > 0
        for: 1m
        labels:
          severity: page
      - alert: CoveyStorageFails
        annotations:
          action: Do not stop other nodes. The node's log names the error, and what keeps
            the node from being rebuilt from the other replicas.
          runbook: docs/how-to/recover.md#repair-a-failing-file
          summary: '{{ $labels.instance }} has storage errors and has not been rebuilt'
        expr: covey_disk_failing > 0 or covey_raft_failing_workers > 0
        for: 1m
        labels:
          severity: page
      - alert: CoveyDataDamaged
        annotations:
          action: Requests for those keys may fail. Start or replace any member that is
            down. Otherwise read the node's log, which names the keys, and restore the
            keyspace from a backup.
          runbook: docs/how-to/recover.md#repair-a-damaged-block
          summary: '{{ $labels.instance }} cannot repair a damaged block'
        expr: covey_engine_damaged_ranges > 0
        for: 2m
        labels:
          severity: page
      - alert: CoveyOldDataDirectory
        annotations:
          action: The directory may hold writes that no other replica has, and deleted
            data. 'covey status' names it. Check your data, and then delete the directory.
          runbook: docs/how-to/erase.md#old-data-directories
          summary: '{{ $labels.instance }} keeps a data directory that it has moved aside'
        expr: covey_old_data_directories > 0
        for: 1h
        labels:
          severity: ticket
      - alert: CoveyScrubOverdue
        annotations:
          action: 'Look for read errors in the node''s log. If there are none, the disk
            is too slow for the data: raise storage.scrub-interval-s, or add nodes.'
          runbook: docs/how-to/recover.md#repair-a-damaged-block
          summary: '{{ $labels.instance }} has not checked all its data for two intervals'
        expr: covey_engine_scrub_age_seconds > 2 * (covey_engine_scrub_interval_seconds
          > 0)
        for: 1h
        labels:
          severity: ticket
      - alert: CoveyErasureOverdue
        annotations:
          action: Run 'covey compact NAME', which erases the data or says what prevents
            that.
          runbook: docs/how-to/erase.md
          summary: '{{ $labels.instance }} has kept deleted data for longer than storage.erase-interval-s'
        expr: covey_engine_erasure_age_seconds > (covey_engine_erase_interval_seconds
          > 0)
        for: 1h
        labels:
          severity: ticket
      - alert: CoveyCompactionLags
        annotations:
          action: Look for 'compaction' in the node's log. If it reports an error, free
            disk space or replace the disk. Otherwise add nodes or reduce the write load.
          runbook: docs/how-to/troubleshoot.md#requests-are-slow
          summary: '{{ $labels.instance }}: compaction is failing or cannot keep up, which
            slows down writes'
        expr: covey_engine_runs > 20 or increase(covey_engine_compaction_failures_total[5m])
          > 0
        for: 10m
        labels:
          severity: ticket
      - alert: CoveyNodeSick
        annotations:
          action: Other replicas lead its partitions meanwhile, but the cluster may not
            tolerate another failure. Check that resource on the machine, or replace the
            node.
          runbook: docs/how-to/troubleshoot.md#a-node-is-sick
          summary: '{{ $labels.instance }} is much slower than its peers because of its
            {{ $labels.cause }}'
        expr: label_replace(covey_health_sick_disk > 0, "cause", "disk", "", "") or label_replace(covey_health_sick_network
          > 0, "cause", "network", "", "") or label_replace(covey_health_sick_cpu > 0,
          "cause", "cpu", "", "")
        for: 1m
        labels:
          severity: ticket
      - alert: CoveyClockWrong
        annotations:
          action: Run 'covey members' to identify the members, then fix time synchronization
            on their machines. Deleted and expired records are not purged until the clocks
            agree.
          runbook: docs/how-to/troubleshoot.md#a-clock-is-wrong
          summary: '{{ $labels.instance }} reports clock skew on {{ $value }} members'
        expr: covey_clock_members_off > 0
        for: 5m
        labels:
          severity: ticket
      - alert: CoveyReplicasNotCompared
        annotations:
          action: Run 'covey status --json' and look for a member whose repair.compared_s_ago
            is high or missing. Start that member. If it is permanently lost, replace
            it, because it also blocks purging.
          runbook: docs/how-to/troubleshoot.md#replicas-differ
          summary: '{{ $labels.instance }}: anti-entropy repair is overdue'
        expr: covey_repair_compared_age_seconds > 86400 or covey_repair_never_compared_peers
          > 0
        for: 6h
        labels:
          severity: ticket
      - alert: CoveyActorsCrash
        annotations:
          action: This is a bug in covey. Report it and include the node's log for the
            last hour.
          runbook: docs/how-to/run.md#read-and-rotate-the-log
          summary: '{{ $labels.instance }}: an actor crashed and was restarted'
        expr: increase(covey_supervisor_restarts_total[1h]) > 0
        labels:
          severity: ticket
      - alert: CoveySlotsStuck
        annotations:
          action: Start the members that are down. If their disks are permanently lost,
            follow docs/how-to/recover.md#accept-the-loss-of-slots.
          runbook: docs/how-to/troubleshoot.md#rebalancing-is-stuck
          summary: '{{ $labels.instance }}: rebalancing has no available source for {{
            $value }} slots'
        expr: covey_moves_stuck > 0
        for: 15m
        labels:
          severity: page
      - alert: CoveyPartitionsLeaderless
        annotations:
          action: Requests for these partitions fail on this node, unless another member
            can relay them to a leader. Run 'covey status' to see the voters that each
            one needs, then start those members or fix the network between them.
          runbook: docs/how-to/troubleshoot.md#a-partition-has-no-leader
          summary: '{{ $labels.instance }} knows of no leader for {{ $value }} partitions
            of linearizable keyspaces'
        expr: covey_raft_leaderless > 0
        for: 1m
        labels:
          severity: page
      - alert: CoveyPartitionsDegraded
        annotations:
          action: Another failure could stop these partitions. Run 'covey status' to find
            the replica. Start or remove its member, or check its disk and network.
          runbook: docs/how-to/troubleshoot.md#a-partition-is-degraded
          summary: '{{ $labels.instance }} leads partitions with a replica that is missing
            or far behind'
        expr: covey_raft_degraded > 0 or covey_raft_max_lag_entries > 1000
        for: 15m
        labels:
          severity: ticket
      - alert: CoveyElectionsFrequent
        annotations:
          action: Each unplanned election delays requests by about a second. Look for
            nodes that pause, restart or lose connections, and for slow disks.
          runbook: docs/how-to/troubleshoot.md#elections-are-frequent
          summary: '{{ $labels.instance }} starts over 3 elections per partition in 10
            minutes'
        expr: rate(covey_raft_elections_total[10m]) * 600 > 3 * covey_raft_replicas and
          covey_raft_replicas > 0
        for: 15m
        labels:
          severity: ticket
      - alert: CoveyLocksOld
        annotations:
          action: Requests for these keys fail. Run 'covey status', and check that every
            partition of the keyspace has a leader and that the leaders reach each other.
          runbook: docs/how-to/troubleshoot.md#keys-stay-locked
          summary: '{{ $labels.instance }}: keys of {{ $labels.keyspace }} have been locked
            for {{ $value | humanizeDuration }}'
        expr: covey_keyspace_oldest_lock_seconds > 30
        for: 1m
        labels:
          severity: page
      - alert: CoveyLeadersMisplaced
        annotations:
          action: Requests from the preferred data centre are slower. Run 'covey status',
            and start the replicas there, or check their disks and network.
          runbook: docs/how-to/troubleshoot.md#leaders-are-in-the-wrong-data-centre
          summary: '{{ $labels.instance }} leads {{ $value }} partitions of {{ $labels.keyspace
            }} outside the preferred data centre'
        expr: covey_keyspace_misplaced_leaders > 0
        for: 15m
        labels:
          severity: ticket
      - alert: CoveyCertificateExpires
        annotations:
          action: Check the dates of the node's certificate and of the CA, and replace
            the files; no restart is needed. With an expired certificate, the node can
            neither make new connections nor restart.
          runbook: docs/how-to/security.md#rotate-certificates
          summary: '{{ $labels.instance }}: a TLS certificate expires within 14 days,
            or has expired'
        expr: (covey_security_certificate_expiry_timestamp_seconds > 0) - time() < 14
          * 86400
        for: 15m
        labels:
          severity: ticket
      - alert: CoveyCertificateMismatch
        annotations:
          action: Clients that verify host names cannot connect. Run the 'covey certs'
            command from the node's log, and copy the new certificate and key to the node.
          runbook: docs/how-to/security.md#names-in-certificates
          summary: '{{ $labels.instance }}: the TLS certificate is not valid for the address
            that clients are given'
        expr: covey_security_certificate_mismatch > 0
        for: 5m
        labels:
          severity: ticket
      - alert: CoveyLogDropsLines
        annotations:
          action: Check the disk of the log files, or the collector that reads stdout
            and stderr. The node keeps serving, and reports the number of missing lines
            in the log once that accepts lines again.
          runbook: docs/how-to/run.md#read-and-rotate-the-log
          summary: '{{ $labels.instance }} has dropped lines of its log or audit log'
        expr: increase(covey_log_dropped_lines_total[15m]) > 0 or increase(covey_log_dropped_audit_lines_total[15m])
          > 0
        labels:
          severity: ticket
      - alert: CoveyLoginsFail
        annotations:
          action: Look for the failed logins in the node's log. Update the credentials
            of a misconfigured application, or block the client's address if it is guessing
            passwords.
          runbook: docs/how-to/security.md#failed-logins-and-the-audit-log
          summary: '{{ $labels.instance }}: over 10 failed logins per minute'
        expr: rate(covey_access_failed_logins_total[5m]) * 60 > 10
        for: 10m
        labels:
          severity: ticket
      - alert: CoveyAccessDenied
        annotations:
          action: Look for the refusals in the audit log. Update the access key of the
            application, or grant its user the missing right.
          runbook: docs/how-to/security.md#failed-logins-and-the-audit-log
          summary: '{{ $labels.instance }}: over 10 requests per minute lack a right or
            a valid DynamoDB key'
        expr: rate(covey_access_denied_requests_total[5m]) * 60 > 10
        for: 10m
        labels:
          severity: ticket
      - alert: CoveyKeyspaceNearQuota
        annotations:
          action: Delete data, or raise the quota with 'covey keyspace alter NAME --max-mb
            N'.
          runbook: docs/how-to/sharing.md#when-it-reaches-a-quota
          summary: Keyspace {{ $labels.keyspace }} uses {{ $value | humanizePercentage
            }} of its size quota
        expr: |-
          max by (cluster, keyspace) (
            covey_keyspace_bytes / (covey_keyspace_quota_bytes > 0 unless covey_keyspace_evicts == 1)
            * on (job, instance) group_left (cluster) covey_node_info) > 0.8 < 1
        for: 15m
        labels:
          severity: ticket
      - alert: CoveyKeyspaceOverQuota
        annotations:
          action: Reads and deletes still work. Delete data, or raise the quota with 'covey
            keyspace alter NAME --max-mb N'.
          runbook: docs/how-to/sharing.md#when-it-reaches-a-quota
          summary: Keyspace {{ $labels.keyspace }} has reached its size quota and rejects
            writes
        expr: |-
          max by (cluster, keyspace) (
            covey_keyspace_bytes / (covey_keyspace_quota_bytes > 0 unless (covey_keyspace_evicts == 1
              unless ignoring (quota) rate(covey_keyspace_quota_rejections_total{quota="size"}[2m]) > 0))
            * on (job, instance) group_left (cluster) covey_node_info) >= 1
        for: 2m
        labels:
          severity: page
      - alert: CoveyKeyspaceThrottled
        annotations:
          action: Run 'covey --node HOST:PORT clients' for each node to find the busiest
            clients. Slow them down, or raise the quota with 'covey keyspace alter NAME
            --max-rate N'.
          runbook: docs/how-to/sharing.md#when-it-reaches-a-quota
          summary: The rate quota of keyspace {{ $labels.keyspace }} delays or rejects
            {{ $value | humanize }} requests per second
        expr: |-
          sum by (cluster, keyspace) (
            rate(covey_keyspace_quota_rejections_total{quota="rate"}[5m])
            * on (job, instance) group_left (cluster) covey_node_info) > 0
        for: 15m
        labels:
          severity: ticket
      - alert: CoveyTableNearQuota
        annotations:
          action: Delete data, or raise the quota with 'covey keyspace alter NAME --table-max-mb
            LIST'. The list replaces all tables' quotas; 'covey describe' prints the current
            one.
          runbook: docs/how-to/sharing.md#when-it-reaches-a-quota
          summary: Table {{ $labels.table }} uses {{ $value | humanizePercentage }} of
            its size quota
        expr: |-
          max by (cluster, keyspace, table) (
            covey_table_bytes / (covey_table_quota_bytes > 0)
            * on (job, instance) group_left (cluster) covey_node_info) > 0.8 < 1
        for: 15m
        labels:
          severity: ticket
      - alert: CoveyTableOverQuota
        annotations:
          action: Reads and deletes still work. Delete data, or raise the quota with 'covey
            keyspace alter NAME --table-max-mb LIST'. The list replaces all tables' quotas;
            'covey describe' prints the current one.
          runbook: docs/how-to/sharing.md#when-it-reaches-a-quota
          summary: Table {{ $labels.table }} has reached its size quota and rejects writes
        expr: |-
          max by (cluster, keyspace, table) (
            covey_table_bytes / (covey_table_quota_bytes > 0)
            * on (job, instance) group_left (cluster) covey_node_info) >= 1
        for: 2m
        labels:
          severity: page
      - alert: CoveyTableThrottled
        annotations:
          action: Run 'covey --node HOST:PORT clients' for each node to find the busiest
            clients. Slow them down, or raise the quota with 'covey keyspace alter NAME
            --table-max-rate LIST'. The list replaces all tables' quotas; 'covey describe'
            prints the current one.
          runbook: docs/how-to/sharing.md#when-it-reaches-a-quota
          summary: The rate quota of table {{ $labels.table }} rejects {{ $value | humanize
            }} requests per second
        expr: |-
          sum by (cluster, keyspace, table) (
            rate(covey_table_quota_rejections_total{quota="rate"}[5m])
            * on (job, instance) group_left (cluster) covey_node_info) > 0
        for: 15m
        labels:
          severity: ticket
      - alert: CoveyStreamTrimmed
        annotations:
          action: A reader that is behind gets TrimmedDataAccessException. Add disk space,
            or raise dynamodb.stream-budget-mb with 'covey settings', or the table's tags
            covey:stream-mb and covey:stream-retention-s.
          runbook: docs/how-to/dynamodb.md#size-a-stream
          summary: The stream of {{ or $labels.table "a deleted table" }} in {{ $labels.keyspace
            }} has lost records before 24 hours
        expr: |-
          max by (cluster, keyspace, table) (
            (covey_table_stream_trimmed > 0 or on (job, instance, keyspace) covey_keyspace_stream_trimmed > 0)
            * on (job, instance) group_left (cluster) covey_node_info)
        labels:
          severity: ticket
      - alert: CoveyTriggerBehind
        annotations:
          action: Read its error in the console, or the log of the service that runs 'covey
            trigger'. Records are lost when the stream trims them. If the trigger is retired,
            run 'covey trigger TABLE --name NAME --remove'.
          runbook: docs/how-to/triggers.md#monitor-a-trigger
          summary: Trigger {{ $labels.trigger }} of table {{ $labels.table }} is {{ $value
            | humanizeDuration }} behind
        expr: |-
          max by (cluster, keyspace, table, trigger) (
            covey_trigger_lag_seconds * on (job, instance) group_left (cluster) covey_node_info) > 300
        for: 5m
        labels:
          severity: page
      - alert: CoveyTriggerFailing
        annotations:
          action: Read the error in the console or in the service's log. The function
            may be failing, or records may be lost.
          runbook: docs/how-to/triggers.md#monitor-a-trigger
          summary: Trigger {{ $labels.trigger }} of table {{ $labels.table }} keeps reporting
            an error
        expr: |-
          max by (cluster, keyspace, table, trigger) (
            covey_trigger_failing * on (job, instance) group_left (cluster) covey_node_info) > 0
        for: 15m
        labels:
          severity: ticket
      - alert: CoveyTriggerSetAsideRecords
        annotations:
          action: Read their errors in the trigger's file or table, fix the function,
            and post the events again.
          runbook: docs/how-to/triggers.md#set-failing-records-aside
          summary: Trigger {{ $labels.trigger }} of table {{ $labels.table }} has set
            aside {{ $value }} records in an hour
        expr: |-
          max by (cluster, keyspace, table, trigger) (
            (covey_trigger_set_aside_records_total - min_over_time(covey_trigger_set_aside_records_total[1h]))
            * on (job, instance) group_left (cluster) covey_node_info) > 0
        labels:
          severity: ticket
      - alert: CoveyBackupOverdue
        annotations:
          action: Read the output of the job that runs 'covey backup', fix the cause and
            run it again.
          runbook: docs/how-to/backup.md#schedule-backups
          summary: The last backup of cluster {{ $labels.cluster }} completed {{ $value
            | humanizeDuration }} ago
        expr: |-
          time() - max by (cluster) (
            (covey_last_backup_timestamp_seconds > 0)
            * on (job, instance) group_left (cluster) covey_node_info) > 26 * 3600
        for: 15m
        labels:
          severity: ticket
      - alert: CoveyRestorePointOverdue
        annotations:
          action: Read the log of the service that runs 'covey backup --follow', or 'covey
            restore --follow' on a standby. If the archiver was stopped permanently, run
            'covey backup LOCATION --unfollow'.
          runbook: docs/how-to/continuous-backup.md#monitor-the-archiver
          summary: The next restore point of cluster {{ $labels.cluster }} is {{ $value
            | humanizeDuration }} overdue
        expr: |-
          time() - max by (cluster) (
            (covey_point_deadline_timestamp_seconds > 0)
            * on (job, instance) group_left (cluster) covey_node_info) > 0
        for: 5m
        labels:
          severity: page
      - alert: CoveyArchiverFailing
        annotations:
          action: Read the error in the console or in the service's log. Old points may
            not expire, or a table's restore may be stuck.
          runbook: docs/how-to/continuous-backup.md#monitor-the-archiver
          summary: The archiver or follower of cluster {{ $labels.cluster }} keeps reporting
            an error
        expr: max by (cluster) (covey_archiver_failing * on (job, instance) group_left
          (cluster) covey_node_info) > 0
        for: 15m
        labels:
          severity: ticket

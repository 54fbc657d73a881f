# When the alerts fire, for `promtool test rules`.
# It compares ALERTS, so that the wording of an annotation can change.
rule_files: [../../../configs/monitoring/alerts.yml]
evaluation_interval: 1m

tests:
  - name: a keyspace is near its size quota, then over it, until the quota is raised
    interval: 1m
    input_series:
      - {series: 'covey_node_info{instance="n1",cluster="a"}', values: 1x70}
      - {series: 'covey_node_info{instance="n2",cluster="a"}', values: 1x70}
      - {series: 'covey_keyspace_bytes{instance="n1",keyspace="shop"}', values: 80x19 81x19 100x30}
      - {series: 'covey_keyspace_bytes{instance="n2",keyspace="shop"}', values: 80x19 81x19 100x30}
      - {series: 'covey_keyspace_quota_bytes{instance="n1",keyspace="shop"}', values: 100x59 200x10}
      - {series: 'covey_keyspace_quota_bytes{instance="n2",keyspace="shop"}', values: 100x59 200x10}
      - {series: 'covey_keyspace_bytes{instance="n1",keyspace="unlimited"}', values: 500x70}
      - {series: 'covey_keyspace_quota_bytes{instance="n1",keyspace="unlimited"}', values: 0x70}
    promql_expr_test:
      - {expr: &firing 'count by (alertname, cluster, keyspace) (ALERTS{alertstate="firing"})', eval_time: 34m}
      - expr: *firing
        eval_time: 35m
        exp_samples: [{labels: '{alertname="CoveyKeyspaceNearQuota",cluster="a",keyspace="shop"}', value: 1}]
      - expr: *firing
        eval_time: 42m
        exp_samples: [{labels: '{alertname="CoveyKeyspaceOverQuota",cluster="a",keyspace="shop"}', value: 1}]
      - {expr: *firing, eval_time: 60m}

  - name: an evicting keyspace at its quota pages only while it refuses writes
    interval: 1m
    input_series:
      - {series: 'covey_node_info{instance="n1",cluster="a"}', values: 1x40}
      - {series: 'covey_keyspace_bytes{instance="n1",keyspace="shop"}', values: 101x40}
      - {series: 'covey_keyspace_quota_bytes{instance="n1",keyspace="shop"}', values: 100x40}
      - {series: 'covey_keyspace_evicts{instance="n1",keyspace="shop"}', values: 1x40}
      - {series: 'covey_keyspace_quota_rejections_total{instance="n1",keyspace="shop",quota="size"}', values: 0x20 0+60x19}
    promql_expr_test:
      - {expr: *firing, eval_time: 20m}
      - expr: *firing
        eval_time: 30m
        exp_samples: [{labels: '{alertname="CoveyKeyspaceOverQuota",cluster="a",keyspace="shop"}', value: 1}]

  - name: only sustained rejections by a rate quota count as throttling
    interval: 1m
    input_series:
      - {series: 'covey_node_info{instance="n1",cluster="a"}', values: 1x40}
      - {series: 'covey_node_info{instance="n2",cluster="a"}', values: 1x40}
      - {series: 'covey_keyspace_quota_rejections_total{instance="n1",keyspace="busy",quota="rate"}', values: 0+60x20 1200x19}
      - {series: 'covey_keyspace_quota_rejections_total{instance="n2",keyspace="busy",quota="rate"}', values: 0+60x20 1200x19}
      - {series: 'covey_keyspace_quota_rejections_total{instance="n1",keyspace="burst",quota="rate"}', values: 0 9000x39}
      - {series: 'covey_keyspace_quota_rejections_total{instance="n1",keyspace="full",quota="size"}', values: 0+60x40}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m}
      - expr: *firing
        eval_time: 20m
        exp_samples: [{labels: '{alertname="CoveyKeyspaceThrottled",cluster="a",keyspace="busy"}', value: 1}]
      - {expr: *firing, eval_time: 30m}

  - name: a quota explains refusals in its keyspace, but no other failures
    interval: 1m
    input_series:
      - {series: 'covey_keyspace_quota_rejections_total{instance="n1",keyspace="limited",quota="rate"}', values: 0+60x10}
      - {series: 'covey_keyspace_quota_rejections_total{instance="n1",keyspace="other",quota="rate"}', values: 0x10}
      - {series: 'covey_request_duration_seconds_count{instance="n1",keyspace="limited",outcome="refused"}', values: 0+60x10}
      - {series: 'covey_request_duration_seconds_count{instance="n1",keyspace="limited",outcome="failed"}', values: 0+60x10}
      - {series: 'covey_request_duration_seconds_count{instance="n1",keyspace="other",outcome="refused"}', values: 0+60x10}
    promql_expr_test:
      - expr: count by (keyspace, outcome) (ALERTS{alertname="CoveyRequestsFail", alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{keyspace="limited",outcome="failed"}', value: 1}
          - {labels: '{keyspace="other",outcome="refused"}', value: 1}

  - name: lasting failures page, but an outage that ended after two minutes does not
    interval: 1m
    input_series:
      - {series: 'covey_request_duration_seconds_count{instance="brief",outcome="failed"}', values: 0 0 600 1200x9}
      - {series: 'covey_request_duration_seconds_count{instance="lasting",outcome="failed"}', values: 0 0+600x11}
    promql_expr_test:
      - expr: count by (instance) (count_over_time(ALERTS{alertname="CoveyRequestsFail", alertstate="firing"}[12m]))
        eval_time: 12m
        exp_samples: [{labels: '{instance="lasting"}', value: 1}]

  - name: the newest backup that any node of a cluster knows decides, and none is no alert
    interval: 5m
    input_series:
      - {series: 'covey_node_info{instance="n1",cluster="a"}', values: 1x350}
      - {series: 'covey_node_info{instance="n2",cluster="a"}', values: 1x350}
      - {series: 'covey_node_info{instance="n3",cluster="recent"}', values: 1x350}
      - {series: 'covey_node_info{instance="n4",cluster="never"}', values: 1x350}
      - {series: 'covey_last_backup_timestamp_seconds{instance="n1"}', values: 1x350}
      - {series: 'covey_last_backup_timestamp_seconds{instance="n2"}', values: 3600x335 100000x14}
      - {series: 'covey_last_backup_timestamp_seconds{instance="n3"}', values: 90000x350}
      - {series: 'covey_last_backup_timestamp_seconds{instance="n4"}', values: 0x350}
    promql_expr_test:
      - {expr: *firing, eval_time: 27h}
      - expr: *firing
        eval_time: 27h30m
        exp_samples: [{labels: '{alertname="CoveyBackupOverdue",cluster="a"}', value: 1}]
      - {expr: *firing, eval_time: 28h}

  - name: the stream of a table is trimmed, and later that of a deleted table
    interval: 1m
    input_series:
      - {series: 'covey_node_info{instance="n1",cluster="c"}', values: 1x40}
      - {series: 'covey_table_stream_trimmed{instance="n1",keyspace="k",table="T"}', values: 0x9 1x9 0x20}
      - {series: 'covey_keyspace_stream_trimmed{instance="n1",keyspace="k"}', values: 0x9 1x19 0x10}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m}
      - expr: count by (table) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{table="T"}', value: 1}]
      - expr: *firing
        eval_time: 25m
        exp_samples: [{labels: '{alertname="CoveyStreamTrimmed",cluster="c",keyspace="k"}', value: 1}]
      - {expr: *firing, eval_time: 35m}

  - name: a trigger is behind, fails, and sets a record aside
    interval: 1m
    input_series:
      - {series: 'covey_node_info{instance="n1",cluster="c"}', values: 1x100}
      - {series: 'covey_trigger_lag_seconds{instance="n1",keyspace="k",table="T",trigger="t"}', values: 0+60x19 0x80}
      - {series: 'covey_trigger_failing{instance="n1",keyspace="k",table="T",trigger="t"}', values: 1x19 0x80}
      - series: 'covey_trigger_set_aside_records_total{instance="n1",keyspace="k",table="T",trigger="t"}'
        values: 7x19 8x80
    promql_expr_test:
      - {expr: *firing, eval_time: 10m}
      - expr: *firing
        eval_time: 16m
        exp_samples:
          - {labels: '{alertname="CoveyTriggerBehind",cluster="c",keyspace="k"}', value: 1}
          - {labels: '{alertname="CoveyTriggerFailing",cluster="c",keyspace="k"}', value: 1}
      - expr: *firing
        eval_time: 21m
        exp_samples: [{labels: '{alertname="CoveyTriggerSetAsideRecords",cluster="c",keyspace="k"}', value: 1}]
      - {expr: *firing, eval_time: 90m}

  - name: only a lasting error of the archiver raises an alert
    interval: 1m
    input_series:
      - {series: 'covey_node_info{instance="n1",cluster="c"}', values: 1x30}
      - {series: 'covey_archiver_failing{instance="n1"}', values: 1x19 0x10}
    promql_expr_test:
      - {expr: *firing, eval_time: 14m}
      - expr: *firing
        eval_time: 16m
        exp_samples: [{labels: '{alertname="CoveyArchiverFailing",cluster="c"}', value: 1}]
      - {expr: *firing, eval_time: 20m}

  - name: a restore point is overdue after a cluster's latest deadline, until it moves or is cleared
    interval: 1m
    input_series:
      - {series: 'covey_node_info{instance="n1",cluster="resumed"}', values: 1x30}
      - {series: 'covey_node_info{instance="n2",cluster="resumed"}', values: 1x30}
      - {series: 'covey_node_info{instance="n3",cluster="unfollowed"}', values: 1x30}
      - {series: 'covey_node_info{instance="n4",cluster="never"}', values: 1x30}
      - {series: 'covey_point_deadline_timestamp_seconds{instance="n1"}', values: 1x30}
      - {series: 'covey_point_deadline_timestamp_seconds{instance="n2"}', values: 600x19 1290+60x10}
      - {series: 'covey_point_deadline_timestamp_seconds{instance="n3"}', values: 600x19 0x10}
      - {series: 'covey_point_deadline_timestamp_seconds{instance="n4"}', values: 0x30}
    promql_expr_test:
      - {expr: *firing, eval_time: 15m}
      - expr: *firing
        eval_time: 16m
        exp_samples:
          - {labels: '{alertname="CoveyRestorePointOverdue",cluster="resumed"}', value: 1}
          - {labels: '{alertname="CoveyRestorePointOverdue",cluster="unfollowed"}', value: 1}
      - {expr: *firing, eval_time: 20m}

  - name: only a lock that stays is reported, until it is released
    interval: 1m
    input_series:
      - {series: 'covey_keyspace_oldest_lock_seconds{instance="n1",keyspace="stuck"}', values: 0 20+60x4 0x5}
      - {series: 'covey_keyspace_oldest_lock_seconds{instance="n1",keyspace="busy"}', values: 2 2 40 2x8}
    promql_expr_test:
      - {expr: *firing, eval_time: 2m}
      - expr: *firing
        eval_time: 3m
        exp_samples: [{labels: '{alertname="CoveyLocksOld",keyspace="stuck"}', value: 1}]
      - {expr: *firing, eval_time: 6m}

  - name: leaders may leave their data centre during a restart, but not for long
    interval: 1m
    input_series:
      - {series: 'covey_keyspace_misplaced_leaders{instance="n1",keyspace="away"}', values: 2x20}
      - {series: 'covey_keyspace_misplaced_leaders{instance="n1",keyspace="back"}', values: 2x5 0x14}
    promql_expr_test:
      - {expr: *firing, eval_time: 14m}
      - expr: *firing
        eval_time: 15m
        exp_samples: [{labels: '{alertname="CoveyLeadersMisplaced",keyspace="away"}', value: 1}]

  - name: each table has its own quotas, which explain refusals
    interval: 1m
    input_series:
      - {series: 'covey_node_info{instance="n1",cluster="a"}', values: 1x20}
      - {series: 'covey_table_bytes{instance="n1",keyspace="d",table="Near"}', values: 81x20}
      - {series: 'covey_table_bytes{instance="n1",keyspace="d",table="Full"}', values: 100x20}
      - {series: 'covey_table_bytes{instance="n1",keyspace="d",table="Busy"}', values: 500x20}
      - {series: 'covey_table_quota_bytes{instance="n1",keyspace="d",table="Near"}', values: 100x20}
      - {series: 'covey_table_quota_bytes{instance="n1",keyspace="d",table="Full"}', values: 100x20}
      - {series: 'covey_table_quota_bytes{instance="n1",keyspace="d",table="Busy"}', values: 0x20}
      - {series: 'covey_table_quota_rejections_total{instance="n1",keyspace="d",table="Full",quota="size"}', values: 0+60x20}
      - {series: 'covey_table_quota_rejections_total{instance="n1",keyspace="d",table="Busy",quota="rate"}', values: 0+60x20}
      - {series: 'covey_request_duration_seconds_count{instance="n1",keyspace="d",outcome="refused"}', values: 0+120x20}
    promql_expr_test:
      - expr: count by (alertname, table) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="CoveyTableNearQuota",table="Near"}', value: 1}
          - {labels: '{alertname="CoveyTableOverQuota",table="Full"}', value: 1}
          - {labels: '{alertname="CoveyTableThrottled",table="Busy"}', value: 1}

  - name: a port may lack its keyspace while a script creates it again, but not for long
    interval: 1m
    input_series:
      - {series: 'covey_ports_failing{instance="missing"}', values: 1x3}
      - {series: 'covey_ports_failing{instance="recreated"}', values: 0 0 1 0}
    promql_expr_test:
      - expr: &firing_nodes count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: [{labels: '{alertname="CoveyPortFails",instance="missing"}', value: 1}]

  - name: a full disk, a full port, a crash loop and a wrong key are reported, but not a burst or a rollback
    interval: 1m
    input_series:
      - {series: 'covey_access_denied_requests_total{instance="key"}', values: 0+60x50}
      - {series: 'covey_access_denied_requests_total{instance="burst"}', values: 0x43 600x6}
      - {series: 'covey_disk_full{instance="disk"}', values: 1x50}
      - {series: 'covey_engine_disk_free_bytes{instance="disk"}', values: 20e9x50}
      - {series: 'covey_ports_full{instance="leak"}', values: 0x40 1x9}
      - {series: 'covey_ports_full{instance="burst"}', values: 0x48 1 1}
      - {series: 'covey_uptime_seconds{instance="loop"}', values: 0+60x11 0+60x11 0+60x11 0+60x11 0+60x11}
      - {series: 'covey_uptime_seconds{instance="rollback"}', values: 0+60x11 0+60x11 0+60x11 0+60x23}
    promql_expr_test:
      - expr: *firing_nodes
        eval_time: 50m
        exp_samples:
          - {labels: '{alertname="CoveyAccessDenied",instance="key"}', value: 1}
          - {labels: '{alertname="CoveyDiskFull",instance="disk"}', value: 1}
          - {labels: '{alertname="CoveyNodeRestarts",instance="loop"}', value: 1}
          - {labels: '{alertname="CoveyPortFull",instance="leak"}', value: 1}

  - name: dropped log lines and a certificate for another address are reported
    interval: 1m
    input_series:
      - {series: 'covey_log_dropped_lines_total{instance="log"}', values: 0 0 7x4}
      - {series: 'covey_log_dropped_audit_lines_total{instance="audit"}', values: 0 0 7x4}
      - {series: 'covey_log_dropped_lines_total{instance="long-ago"}', values: 7x6}
      - {series: 'covey_security_certificate_mismatch{instance="moved"}', values: 1x6}
      - {series: 'covey_security_certificate_mismatch{instance="renewed"}', values: 1x3 0x2}
    promql_expr_test:
      - expr: *firing_nodes
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="CoveyLogDropsLines",instance="log"}', value: 1}
          - {labels: '{alertname="CoveyLogDropsLines",instance="audit"}', value: 1}
          - {labels: '{alertname="CoveyCertificateMismatch",instance="moved"}', value: 1}

  - name: a sick node is reported with the cause until it recovers
    interval: 1m
    input_series:
      - {series: 'covey_health_sick_disk{instance="hung"}', values: 1x3}
      - {series: 'covey_health_sick_network{instance="far"}', values: 1x3}
      - {series: 'covey_health_sick_cpu{instance="starved"}', values: 1x3}
      - {series: 'covey_health_sick_disk{instance="recovered"}', values: 1 1 0 0}
    promql_expr_test:
      - expr: count by (alertname, instance, cause) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="CoveyNodeSick",instance="hung",cause="disk"}', value: 1}
          - {labels: '{alertname="CoveyNodeSick",instance="far",cause="network"}', value: 1}
          - {labels: '{alertname="CoveyNodeSick",instance="starved",cause="cpu"}', value: 1}

  - name: an import into a large disk is no alert, but steady growth and a nearly full disk are
    interval: 5m
    input_series:
      - {series: 'covey_engine_disk_free_bytes{instance="import"}', values: 80e9 75e9 71e9+0x60}
      - {series: 'covey_engine_disk_free_bytes{instance="growing"}', values: 80e9-1e9x60}
      - {series: 'covey_engine_disk_free_bytes{instance="full"}', values: 1e9+0x10 9e9+0x50}
    promql_expr_test:
      - expr: *firing_nodes
        eval_time: 30m
        exp_samples: [{labels: '{alertname="CoveyDiskFillsUp",instance="full"}', value: 1}]
      - expr: *firing_nodes
        eval_time: 4h
        exp_samples: [{labels: '{alertname="CoveyDiskFillsUp",instance="growing"}', value: 1}]

  - name: requests that may have taken only 101 ms are not slow
    interval: 1m
    input_series:
      - {series: 'covey_request_duration_seconds_bucket{instance="distant",outcome="ok",le="0.1"}', values: 0x15}
      - {series: 'covey_request_duration_seconds_bucket{instance="distant",outcome="ok",le="0.5"}', values: 0+100x15}
      - {series: 'covey_request_duration_seconds_bucket{instance="distant",outcome="ok",le="+Inf"}', values: 0+100x15}
      - {series: 'covey_request_duration_seconds_bucket{instance="slow",outcome="ok",le="0.5"}', values: 0+98x15}
      - {series: 'covey_request_duration_seconds_bucket{instance="slow",outcome="ok",le="2.5"}', values: 0+100x15}
      - {series: 'covey_request_duration_seconds_bucket{instance="slow",outcome="ok",le="+Inf"}', values: 0+100x15}
    promql_expr_test:
      - expr: *firing_nodes
        eval_time: 15m
        exp_samples: [{labels: '{alertname="CoveySlow",instance="slow"}', value: 1}]

  - name: lost ranges, and upkeep that is overdue unless it is turned off
    interval: 1m
    input_series:
      - {series: 'covey_engine_damaged_ranges{instance="lost"}', values: 1x70}
      - {series: 'covey_engine_damaged_ranges{instance="off"}', values: 0x70}
      - {series: 'covey_engine_scrub_age_seconds{instance="unscrubbed"}', values: 201x70}
      - {series: 'covey_engine_scrub_interval_seconds{instance="unscrubbed"}', values: 100x70}
      - {series: 'covey_engine_scrub_age_seconds{instance="unerased"}', values: 200x70}
      - {series: 'covey_engine_scrub_interval_seconds{instance="unerased"}', values: 100x70}
      - {series: 'covey_engine_scrub_age_seconds{instance="off"}', values: 900x70}
      - {series: 'covey_engine_scrub_interval_seconds{instance="off"}', values: 0x70}
      - {series: 'covey_engine_erasure_age_seconds{instance="unerased"}', values: 101x70}
      - {series: 'covey_engine_erase_interval_seconds{instance="unerased"}', values: 100x70}
      - {series: 'covey_engine_erasure_age_seconds{instance="off"}', values: 900x70}
      - {series: 'covey_engine_erase_interval_seconds{instance="off"}', values: 0x70}
      - {series: 'covey_old_data_directories{instance="rebuilt"}', values: 1x70}
      - {series: 'covey_old_data_directories{instance="off"}', values: 0x70}
    promql_expr_test:
      - expr: *firing_nodes
        eval_time: 65m
        exp_samples:
          - {labels: '{alertname="CoveyDataDamaged",instance="lost"}', value: 1}
          - {labels: '{alertname="CoveyOldDataDirectory",instance="rebuilt"}', value: 1}
          - {labels: '{alertname="CoveyScrubOverdue",instance="unscrubbed"}', value: 1}
          - {labels: '{alertname="CoveyErasureOverdue",instance="unerased"}', value: 1}

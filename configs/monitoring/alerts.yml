# Alerts for Prometheus, from the metrics of coveyd's HTTP port. Each says what to do.
#
#   rule_files: [alerts.yml]
#
# "page" means that somebody is to look now, "ticket" within the day.
groups:
  - name: covey
    rules:
      - alert: CoveyNodeSilent
        expr: up{job="covey"} == 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          action: >-
            Look at the end of its log ('journalctl -u covey'), and start it. If its disk or machine is gone for good,
            'covey remove NAME'. The others serve while a majority of each key's homes is up.

      - alert: CoveyMemberUnreachable
        expr: covey_member_up == 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has no connection to {{ $labels.member }}"
          action: >-
            'covey members' says whether the others reach it. All do not: the node is down. Only some: look at the
            network, and at certificates, between the two.

      - alert: CoveyDataCentreGone
        expr: covey_data_centre_members_up == 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} reaches no node of data centre {{ $labels.data_centre }}"
          action: >-
            If its nodes serve, mend the network between the two. The others go on at LOCAL levels, and keep what it misses
            for 'hints.max-age-s'; what is older is found by comparisons.

      - alert: CoveyDataCentreBehind
        expr: max by (data_centre) (covey_data_centre_hints_waiting_seconds) > 900
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "Writes have waited for data centre {{ $labels.data_centre }} for {{ $value | humanizeDuration }}"
          action: >-
            'covey status' says how much waits, 'covey members' which nodes are down there. If all are up, the line between
            is too slow, or 'hints.replay-mb-per-s' too low.

      - alert: CoveyRequestsFail
        expr: >-
          sum by (instance, keyspace, verb, outcome) (
            rate(covey_request_duration_seconds_count{outcome=~"failed|timed_out|refused"}[5m]))
          / ignoring (outcome) group_left sum by (instance, keyspace, verb) (
            rate(covey_request_duration_seconds_count[5m])) > 0.01
        for: 5m
        labels: {severity: page}
        annotations:
          summary: >-
            {{ $labels.instance }}: more than 1 % of the {{ $labels.verb }}s in {{ $labels.keyspace }} are
            {{ $labels.outcome }}
          action: >-
            'covey members' for nodes that are down or whose disk is full; 'covey clients' for who sends how much.
            "refused" means too much load: add nodes, or have clients send less.

      - alert: CoveySlow
        expr: >-
          histogram_quantile(0.99, sum by (instance, le) (
            rate(covey_request_duration_seconds_bucket{outcome="ok"}[5m]))) > 0.25
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: one request of a hundred takes longer than 250 ms"
          action: >-
            Compare the CPU and disk of the nodes. If one is slow, stop it: the others take over. If all are, see "Too
            much load" in docs/how-to/operating.md.

      - alert: CoveyDiskFillsUp
        expr: >-
          covey_engine_disk_free_bytes < 2e9
          or predict_linear(covey_engine_disk_free_bytes[6h], 86400) < 0
        for: 15m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: the disk is full, or will be within a day"
          action: >-
            A full disk refuses writes and serves reads. Make room on it, add a node ('cluster.join'), or let values expire
            ('covey keyspace alter NAME --ttl-s').

      - alert: CoveyClockWrong
        expr: covey_clock_members_off > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} sees {{ $value }} members with a wrong clock"
          action: "'covey members' names them. Mend the time service of those machines; nothing is purged meanwhile."

      - alert: CoveyReplicasNotCompared
        expr: covey_repair_compared_age_seconds > 86400 or covey_repair_never_compared_peers > 0
        for: 6h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has not compared its replicas with all others for a day"
          action: >-
            'covey status' names the member that is behind (repair.compared_s_ago). One that is gone for good holds up
            purging, too: 'covey remove NAME'.

      - alert: CoveyActorsCrash
        expr: increase(covey_supervisor_restarts_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: parts of the node crashed and run again"
          action: "This is a fault of covey: report it with the log of that hour."

      - alert: CoveySlotsStuck
        expr: covey_moves_stuck > 0
        for: 15m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} needs {{ $value }} slots that nobody can give"
          action: >-
            Start the members that are down. If their disks are gone for good, see "All who held some slots have lost their
            disks" in docs/how-to/operating.md.

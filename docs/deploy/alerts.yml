# Alert rules for Prometheus; docs/failures.md says what to do about each.
groups:
  - name: leasehold
    rules:
      # The summary looks up the verdict's text. If the text were a label, `for` would restart whenever it changed.
      - alert: LeaseholdWritesWait
        # A stalled server's verdict says nothing about the cluster. LeaseholdStalled covers that case.
        expr: max by (job) (leasehold_verdict{health="waiting"} unless on (job, instance) leasehold_stalled == 1)
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: '{{ with printf "leasehold_verdict{job=%q,health=%q}" $labels.job "waiting" | query }}{{ . | sortByLabel "text" | first | label "text" }}{{ end }}'
      # A job counts as a cluster if its name starts with "leasehold", or if it reported a verdict in the last week.
      # The series `up` ends when the servers leave service discovery, so a cluster that you retire alerts for that week.
      - alert: LeaseholdNoAnswer
        expr: >
          (group by (job) (last_over_time(up{job=~"leasehold.*"}[7d]) or last_over_time(leasehold_verdict[7d]))
          unless on (job) up == 1)
          or on () absent(leasehold_verdict)
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: no server answers
      - alert: LeaseholdImpaired
        expr: max by (job) (leasehold_verdict{health=~"impaired|waiting"})
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: '{{ with printf "leasehold_verdict{job=%q,health=~%q}" $labels.job "impaired|waiting" | query }}{{ . | sortByLabel "text" | first | label "text" }}{{ end }}'
      - alert: LeaseholdStalled
        expr: leasehold_stalled == 1
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} stands still: its disk may be hung"
      - alert: LeaseholdDiskFull
        expr: leasehold_disk_full == 1
        labels: {severity: critical}
        annotations:
          summary: "the disk of {{ $labels.instance }} is full: the server has stopped voting"
      - alert: LeaseholdDisputed
        expr: leasehold_group_disputed == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "the state of group {{ $labels.group }} at {{ $labels.instance }} is disputed: see `leasehold status`"
      - alert: LeaseholdRecoveryWaits
        expr: leasehold_recovering == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lost its disk, and waits for the other servers"
      - alert: LeaseholdSlowDisk
        expr: increase(leasehold_slow_syncs_total[5m]) > 10
        labels: {severity: warning}
        annotations:
          summary: "the disk of {{ $labels.instance }} takes 100 ms or more to sync"
      - alert: LeaseholdUnstable
        expr: >
          max by (job, instance) (increase(leasehold_view_changes_total[10m])) > 10
          or max by (job, instance) (changes(leasehold_group_view_number[10m])) > 10
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} saw a leader change more than ten times in ten minutes"
      - alert: LeaseholdForgedDatagrams
        expr: increase(leasehold_dropped_datagrams_total{reason="not_authentic"}[5m]) > 100
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} receives datagrams that are not authentic"
      - alert: LeaseholdStoreNearlyFull
        expr: max by (job, group) (leasehold_store_size_bytes / leasehold_store_quota_bytes) > 0.8
        labels: {severity: warning}
        annotations:
          summary: "group {{ $labels.group }} has filled 80% of its quota; see docs/limits.md"
      - alert: LeaseholdNoQuota
        expr: count by (job) (leasehold_store_size_bytes > 0 unless leasehold_store_quota_bytes)
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: the store has no quota, because an upgrade is not finished; see docs/upgrade.md
      - alert: LeaseholdMemoryNearlyFull
        expr: leasehold_memory_resident_bytes / leasehold_memory_limit_bytes > 0.9
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses 90% of its memory limit; see docs/limits.md"
      - alert: LeaseholdDiskTooSmall
        expr: leasehold_disk_lacking_bytes > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "the disk of {{ $labels.instance }} lacks {{ $value | humanize1024 }}B for its next snapshot, or for one that it must fetch"
      - alert: LeaseholdSnapshotsFail
        expr: increase(leasehold_snapshots_failed_total[30m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} could not write a snapshot, and cannot trim its log without one"
      - alert: LeaseholdCertificateExpires
        expr: leasehold_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "the Redis certificate of {{ $labels.instance }} has less than 14 days left: renew it, and send SIGHUP"

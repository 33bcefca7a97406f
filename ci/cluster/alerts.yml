# Tests of docs/deploy/alerts.yml for `promtool test rules`, at the intervals of docs/operate.md. ci/cluster/alerts.sh runs them.
rule_files: [../../docs/deploy/alerts.yml]
evaluation_interval: 10s
tests:
  - name: writes wait, whatever the words
    interval: 10s
    input_series:
      - series: 'leasehold_verdict{job="one",instance="a",health="waiting",text="no leader yet: writes wait"}'
        values: 1 stale 1 stale 1 stale 1
      - series: 'leasehold_verdict{job="one",instance="a",health="waiting",text="no quorum in group 1: writes wait"}'
        values: _ 1 stale 1 stale 1 stale
      - series: 'leasehold_verdict{job="two",instance="b",health="well",text="all well"}'
        values: 1x6
    alert_rule_test:
      - {alertname: LeaseholdWritesWait, eval_time: 0s}
      - alertname: LeaseholdWritesWait
        eval_time: 50s
        exp_alerts:
          - exp_labels: {job: one, severity: critical}
            exp_annotations: {summary: "no quorum in group 1: writes wait"}

  - name: a dispute that no further copy decides
    interval: 10s
    input_series:
      - {series: 'leasehold_group_disputed{job="one",instance="a",group="0"}', values: 1x6}
      - {series: 'leasehold_group_disputed{job="one",instance="b",group="0"}', values: 1 0x5}
    alert_rule_test:
      - alertname: LeaseholdDisputed
        eval_time: 50s
        exp_alerts:
          - exp_labels: {job: one, instance: a, group: "0", severity: critical}
            exp_annotations: {summary: "the state of group 0 at a is disputed: see `leasehold status`"}

  - name: impaired, whatever the words, and through an election
    interval: 1m
    input_series:
      - series: 'leasehold_verdict{job="one",instance="a",health="impaired",text="1 of 3 servers down"}'
        values: 1 stale
      - series: 'leasehold_verdict{job="one",instance="a",health="waiting",text="no leader yet: writes wait"}'
        values: _ 1 stale
      - series: 'leasehold_verdict{job="one",instance="a",health="impaired",text="1 of 3 servers catching up"}'
        values: _ _ 1 1
    alert_rule_test:
      - {alertname: LeaseholdImpaired, eval_time: 1m50s}
      - alertname: LeaseholdImpaired
        eval_time: 2m10s
        exp_alerts:
          - exp_labels: {job: one, severity: warning}
            exp_annotations: {summary: 1 of 3 servers catching up}

  - name: one of two clusters is lost; one server, or another program, is not a cluster
    interval: 10s
    input_series:
      - {series: 'up{job="one",instance="a"}', values: 1 0x9}
      - {series: 'leasehold_verdict{job="one",instance="a",health="well",text="all well"}', values: 1 stale}
      - {series: 'up{job="two",instance="b"}', values: 1x10}
      - {series: 'leasehold_verdict{job="two",instance="b",health="well",text="all well"}', values: 1x10}
      - {series: 'up{job="two",instance="c"}', values: 0x10}
      - {series: 'up{job="printer",instance="d"}', values: 0x10}
    alert_rule_test:
      - alertname: LeaseholdNoAnswer
        eval_time: 1m
        exp_alerts:
          - exp_labels: {job: one, severity: critical}
            exp_annotations: {summary: no server answers}

  - name: one of two clusters vanishes from service discovery
    interval: 10s
    input_series:
      - {series: 'up{job="one",instance="a"}', values: 1 stale}
      - {series: 'leasehold_verdict{job="one",instance="a",health="well",text="all well"}', values: 1 stale}
      - {series: 'up{job="two",instance="b"}', values: 1x60}
      - {series: 'leasehold_verdict{job="two",instance="b",health="well",text="all well"}', values: 1x60}
    alert_rule_test:
      - alertname: LeaseholdNoAnswer
        eval_time: 9m
        exp_alerts:
          - exp_labels: {job: one, severity: critical}
            exp_annotations: {summary: no server answers}

  - name: nothing is scraped
    alert_rule_test:
      - alertname: LeaseholdNoAnswer
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: no server answers}

  - name: a hung disk, and a restless group that is not the first
    interval: 10s
    input_series:
      - {series: 'leasehold_stalled{job="one",instance="a"}', values: 0 1x20}
      - {series: 'leasehold_verdict{job="one",instance="a",health="waiting",text="stalled"}', values: _ 1x20}
      - {series: 'leasehold_stalled{job="one",instance="b"}', values: 0x21}
      - {series: 'leasehold_view_changes_total{job="one",instance="b"}', values: 1x21}
      - {series: 'leasehold_group_view_number{job="one",instance="b",group="2"}', values: 1+1x21}
    alert_rule_test:
      - alertname: LeaseholdStalled
        eval_time: 30s
        exp_alerts:
          - exp_labels: {job: one, instance: a, severity: critical}
            exp_annotations: {summary: "a stands still: its disk may be hung"}
      - {alertname: LeaseholdWritesWait, eval_time: 1m}
      - {alertname: LeaseholdUnstable, eval_time: 1m}
      - alertname: LeaseholdUnstable
        eval_time: 3m
        exp_alerts:
          - exp_labels: {job: one, instance: b, severity: warning}
            exp_annotations: {summary: b saw a leader change more than ten times in ten minutes}

  - name: a disk lacks room for more than a moment
    interval: 1m
    input_series:
      - {series: 'leasehold_disk_lacking_bytes{job="one",instance="a"}', values: 0x9 52428800x30}
      - {series: 'leasehold_disk_lacking_bytes{job="one",instance="b"}', values: 0x40}
    alert_rule_test:
      - {alertname: LeaseholdDiskTooSmall, eval_time: 10m}
      - alertname: LeaseholdDiskTooSmall
        eval_time: 12m
        exp_alerts:
          - exp_labels: {job: one, instance: a, severity: warning}
            exp_annotations: {summary: "the disk of a lacks 50MiB for its next snapshot, or for one that it must fetch"}

  - name: a snapshot fails; earlier failures do not count
    interval: 1m
    input_series:
      - {series: 'leasehold_snapshots_failed_total{job="one",instance="a"}', values: 0x9 1x30}
      - {series: 'leasehold_snapshots_failed_total{job="one",instance="b"}', values: 3x40}
    alert_rule_test:
      - {alertname: LeaseholdSnapshotsFail, eval_time: 5m}
      - alertname: LeaseholdSnapshotsFail
        eval_time: 11m
        exp_alerts:
          - exp_labels: {job: one, instance: a, severity: warning}
            exp_annotations: {summary: "a could not write a snapshot, and cannot trim its log without one"}

  - name: a certificate enters its last 14 days
    interval: 1m
    input_series:
      - {series: 'leasehold_certificate_expiry_timestamp_seconds{job="one",instance="a"}', values: 1210200x40}
      - {series: 'leasehold_certificate_expiry_timestamp_seconds{job="one",instance="b"}', values: 7776000x40}
    alert_rule_test:
      - {alertname: LeaseholdCertificateExpires, eval_time: 9m}
      - alertname: LeaseholdCertificateExpires
        eval_time: 11m
        exp_alerts:
          - exp_labels: {job: one, instance: a, severity: warning}
            exp_annotations: {summary: "the Redis certificate of a has less than 14 days left: renew it, and send SIGHUP"}

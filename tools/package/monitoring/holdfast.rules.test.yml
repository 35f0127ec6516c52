# promtool test rules holdfast.rules.test.yml: each alert fires once, and stays silent in a case that comes close.
rule_files: [holdfast.rules.yml]
evaluation_interval: 15s
tests:
- name: the active dies after a minute, another one follows, and the dead one stays away
  interval: 15s
  input_series:
  - {series: 'holdfast_active{cluster="site",instance="a"}', values: '1x4 stale'}
  - {series: 'holdfast_active{cluster="site",instance="b"}', values: '0x5 1x60'}
  - {series: 'up{job="holdfast",cluster="site",instance="a"}', values: '1x4 0x60'}
  - {series: 'up{job="holdfast",cluster="site",instance="b"}', values: '1x64'}
  - {series: 'up{job="holdfast",cluster="site",instance="c"}', values: '1x64'}
  - {series: 'holdfast_consensus_voters{cluster="site",instance="b"}', values: '3x64'}
  alert_rule_test:
  - {eval_time: 1m15s, alertname: HoldfastNoActive, exp_alerts: []}
  - {eval_time: 1m30s, alertname: HoldfastNoActive, exp_alerts: []}
  - {eval_time: 2m, alertname: HoldfastMemberDown, exp_alerts: []}
  - eval_time: 3m
    alertname: HoldfastMemberDown
    exp_alerts:
    - exp_labels: {severity: warning, job: holdfast, cluster: site, instance: a}
      exp_annotations: {summary: a is unreachable, runbook: systemctl status holdfastd}
  - {eval_time: 6m, alertname: HoldfastNoSpare, exp_alerts: []}
  - eval_time: 7m
    alertname: HoldfastNoSpare
    exp_alerts:
    - exp_labels: {severity: critical, cluster: site}
      exp_annotations: {summary: site has failure tolerance 0, runbook: holdfast status}

- name: one cluster has no active member, of another nobody answers, a third has two active members
  interval: 15s
  input_series:
  - {series: 'holdfast_active{cluster="stuck",instance="a"}', values: '0x20'}
  - {series: 'up{job="holdfast",cluster="dark",instance="b"}', values: '0x20'}
  - {series: 'holdfast_active{cluster="forked",instance="c"}', values: '1x20'}
  - {series: 'holdfast_active{cluster="forked",instance="d"}', values: '0 1 0 0 1x16'}
  alert_rule_test:
  - eval_time: 1m
    alertname: HoldfastNoActive
    exp_alerts:
    - exp_labels: {severity: critical, cluster: stuck}
      exp_annotations: {summary: 'stuck has no active member: writes are unavailable', runbook: holdfast status}
    - exp_labels: {severity: critical, cluster: dark}
      exp_annotations: {summary: 'dark has no active member: writes are unavailable', runbook: holdfast status}
  - {eval_time: 1m30s, alertname: HoldfastTwoActive, exp_alerts: []}
  - eval_time: 3m
    alertname: HoldfastTwoActive
    exp_alerts:
    - exp_labels: {severity: critical, cluster: forked}
      exp_annotations: {summary: more than one member of forked reports being active (possible split brain), runbook: holdfast status}

- name: a node that stands alone never had a spare; five members have one after a failure
  interval: 15s
  input_series:
  - {series: 'up{job="holdfast",cluster="lone",instance="a"}', values: '1x64'}
  - {series: 'holdfast_consensus_voters{cluster="lone",instance="a"}', values: '1x64'}
  - {series: 'up{job="holdfast",cluster="five",instance="b"}', values: '1x64'}
  - {series: 'up{job="holdfast",cluster="five",instance="c"}', values: '1x64'}
  - {series: 'up{job="holdfast",cluster="five",instance="d"}', values: '1x64'}
  - {series: 'up{job="holdfast",cluster="five",instance="e"}', values: '1x64'}
  - {series: 'up{job="holdfast",cluster="five",instance="f"}', values: '0x64'}
  - {series: 'holdfast_consensus_voters{cluster="five",instance="b"}', values: '5x64'}
  alert_rule_test:
  - {eval_time: 10m, alertname: HoldfastNoSpare, exp_alerts: []}

- name: a hand-over that was asked for rings nothing, one by a rule does for a quarter of an hour
  interval: 1m
  input_series:
  - {series: 'holdfast_active_changes_total{cluster="site",instance="a",rule="asked"}', values: '0 1x30'}
  - {series: 'holdfast_active_changes_total{cluster="site",instance="a",rule="R5"}', values: '0 0 0 0 1x30'}
  alert_rule_test:
  - {eval_time: 3m, alertname: HoldfastRoleMoved, exp_alerts: []}
  - eval_time: 4m
    alertname: HoldfastRoleMoved
    exp_alerts:
    - exp_labels: {severity: warning, cluster: site, rule: R5}
      exp_annotations: {summary: rule R5 moved the active role of site off an unhealthy member, runbook: holdfast journal}
  - {eval_time: 20m, alertname: HoldfastRoleMoved, exp_alerts: []}

- name: a rolling restart takes three elections; then more come
  interval: 1m
  input_series:
  - {series: 'holdfast_consensus_term{cluster="site",instance="a"}', values: '2 3 4 5 5 5 6 7'}
  alert_rule_test:
  - {eval_time: 5m, alertname: HoldfastRoleMovesOften, exp_alerts: []}
  - eval_time: 7m
    alertname: HoldfastRoleMovesOften
    exp_alerts:
    - exp_labels: {severity: warning, cluster: site}
      exp_annotations: {summary: site had 5 elections within 15 minutes, runbook: holdfast journal}

- name: an error rings after half a minute, a warning after ten minutes, a note never
  interval: 15s
  input_series:
  - {series: 'holdfast_finding{cluster="site",instance="a",rule="disk-full",severity="error"}', values: '0x4 1x60'}
  - {series: 'holdfast_finding{cluster="site",instance="b",rule="slow-disk",severity="warning"}', values: '1x64'}
  - {series: 'holdfast_finding{cluster="site",instance="c",rule="version-mixed",severity="note"}', values: '1x64'}
  alert_rule_test:
  - {eval_time: 1m30s, alertname: HoldfastFinding, exp_alerts: []}
  - eval_time: 11m
    alertname: HoldfastFinding
    exp_alerts:
    - exp_labels: {severity: critical, cluster: site, instance: a, rule: disk-full}
      exp_annotations: {summary: 'a: disk-full', runbook: holdfast ha doctor}
  - {eval_time: 9m, alertname: HoldfastWarning, exp_alerts: []}
  - eval_time: 12m
    alertname: HoldfastWarning
    exp_alerts:
    - exp_labels: {severity: warning, cluster: site, instance: b, rule: slow-disk}
      exp_annotations: {summary: 'b: slow-disk', runbook: holdfast ha doctor}

- name: a consequence does not ring beside its cause
  interval: 15s
  input_series:
  - {series: 'holdfast_finding{cluster="site",instance="a",rule="link-down",severity="error"}', values: '1x8'}
  - {series: 'holdfast_finding{cluster="site",instance="a",rule="member-stalled",severity="error"}', values: '1x8'}
  - {series: 'holdfast_finding_cause{cluster="site",instance="a",rule="member-stalled",cause="link-down"}', values: '1x8'}
  alert_rule_test:
  - eval_time: 1m30s
    alertname: HoldfastFinding
    exp_alerts:
    - exp_labels: {severity: critical, cluster: site, instance: a, rule: link-down}
      exp_annotations: {summary: 'a: link-down', runbook: holdfast ha doctor}

- name: five writes in a hundred are slow in one cluster; in the other one in a thousand, and all reads
  interval: 1m
  input_series:
  - {series: 'holdfast_port_request_seconds_bucket{port="etcd",cluster="slow",kind="write",le="0.25"}', values: '0+950x20'}
  - {series: 'holdfast_port_request_seconds_bucket{port="etcd",cluster="slow",kind="write",le="1"}', values: '0+1000x20'}
  - {series: 'holdfast_port_request_seconds_bucket{port="etcd",cluster="slow",kind="write",le="+Inf"}', values: '0+1000x20'}
  - {series: 'holdfast_port_request_seconds_bucket{port="api",cluster="slow",kind="write",le="0.25"}', values: '0+100000x20'}
  - {series: 'holdfast_port_request_seconds_bucket{port="api",cluster="slow",kind="write",le="1"}', values: '0+100000x20'}
  - {series: 'holdfast_port_request_seconds_bucket{port="api",cluster="slow",kind="write",le="+Inf"}', values: '0+100000x20'}
  - {series: 'holdfast_port_request_seconds_bucket{port="etcd",cluster="quick",kind="write",le="0.25"}', values: '0+999x20'}
  - {series: 'holdfast_port_request_seconds_bucket{port="etcd",cluster="quick",kind="write",le="1"}', values: '0+1000x20'}
  - {series: 'holdfast_port_request_seconds_bucket{port="etcd",cluster="quick",kind="write",le="+Inf"}', values: '0+1000x20'}
  - {series: 'holdfast_port_request_seconds_bucket{port="etcd",cluster="quick",kind="read",le="0.25"}', values: '0x20'}
  - {series: 'holdfast_port_request_seconds_bucket{port="etcd",cluster="quick",kind="read",le="1"}', values: '0+1000x20'}
  - {series: 'holdfast_port_request_seconds_bucket{port="etcd",cluster="quick",kind="read",le="+Inf"}', values: '0+1000x20'}
  alert_rule_test:
  - {eval_time: 9m, alertname: HoldfastSlowWrites, exp_alerts: []}
  - eval_time: 15m
    alertname: HoldfastSlowWrites
    exp_alerts:
    - exp_labels: {severity: warning, cluster: slow, port: etcd}
      exp_annotations: {summary: p99 write latency is above 250 ms on the etcd port of slow, runbook: holdfast trace slow}

- name: boot files are slow and often missing, etcd calls fail, the API has one failover, and audit lines are dropped
  interval: 1m
  input_series:
  - {series: 'holdfast_port_request_seconds_bucket{cluster="site",port="boot",kind="read",le="1"}', values: '0+90x20'}
  - {series: 'holdfast_port_request_seconds_bucket{cluster="site",port="boot",kind="read",le="5"}', values: '0+100x20'}
  - {series: 'holdfast_port_request_seconds_bucket{cluster="site",port="boot",kind="read",le="+Inf"}', values: '0+100x20'}
  - {series: 'holdfast_port_requests_total{cluster="site",instance="a",port="boot"}', values: '0+100x20'}
  - {series: 'holdfast_port_errors_total{cluster="site",instance="a",port="boot",fault="client"}', values: '0+50x20'}
  - {series: 'holdfast_port_requests_total{cluster="site",instance="a",port="etcd"}', values: '0+100x20'}
  - {series: 'holdfast_port_errors_total{cluster="site",instance="a",port="etcd",fault="server"}', values: '0+10x20'}
  - {series: 'holdfast_port_requests_total{cluster="site",instance="a",port="api"}', values: '0+100x20'}
  - {series: 'holdfast_port_errors_total{cluster="site",instance="a",port="api",fault="server"}', values: '0x12 100x8'}
  - {series: 'holdfast_audit_lines_dropped_total{cluster="site",instance="a",category="tokens"}', values: '0x5 7x15'}
  - {series: 'holdfast_audit_lines_dropped_total{cluster="site",instance="a",category="security"}', values: '0x20'}
  alert_rule_test:
  - eval_time: 15m
    alertname: HoldfastSlowReads
    exp_alerts:
    - exp_labels: {severity: warning, cluster: site, port: boot}
      exp_annotations: {summary: p99 read latency is above 1 s on the boot port of site, runbook: holdfast trace slow}
  - eval_time: 15m
    alertname: HoldfastRequestErrors
    exp_alerts:
    - exp_labels: {severity: warning, cluster: site, instance: a, port: etcd}
      exp_annotations: {summary: over 5% of requests fail on the etcd port of a, runbook: holdfast doctor}
  - eval_time: 15m
    alertname: HoldfastAuditGap
    exp_alerts:
    - exp_labels: {severity: warning, cluster: site, instance: a, category: tokens}
      exp_annotations: {summary: a dropped audit lines about tokens, runbook: journalctl -u holdfastd -g audit_lines_dropped}

# Alerts for Prometheus. They expect a job "holdfast" whose targets have the label "cluster" (docs/operate/monitoring.md).
# Most thresholds are those of the members' own findings, so that alert, console and page say the same.
groups:
- name: holdfast
  rules:
  - alert: HoldfastNoActive
    expr: sum by (cluster) (holdfast_active) == 0 or max by (cluster) (up{job="holdfast"}) == 0
    for: 15s
    labels: {severity: critical}
    annotations: {summary: '{{ $labels.cluster }} has no active member: writes are unavailable', runbook: holdfast status}
  - alert: HoldfastTwoActive
    expr: sum by (cluster) (holdfast_active) > 1
    for: 1m
    labels: {severity: critical}
    annotations: {summary: 'more than one member of {{ $labels.cluster }} reports being active (possible split brain)', runbook: holdfast status}
  - alert: HoldfastMemberDown
    expr: up{job="holdfast"} == 0
    for: 1m
    labels: {severity: warning}
    annotations: {summary: '{{ $labels.instance }} is unreachable', runbook: systemctl status holdfastd}
  - alert: HoldfastNoSpare
    expr: |
      count by (cluster) (up{job="holdfast"} == 1)
        <= on (cluster) floor((max by (cluster) (holdfast_consensus_voters) > 1) / 2) + 1
    for: 5m
    labels: {severity: critical}
    annotations: {summary: '{{ $labels.cluster }} has failure tolerance 0', runbook: holdfast status}
  - alert: HoldfastRoleMoved # the member may be well again before anybody looks, and then no finding tells of it
    expr: max by (cluster, rule) (increase(holdfast_active_changes_total{rule=~"R[0-9]+"}[15m])) > 0
    labels: {severity: warning}
    annotations: {summary: 'rule {{ $labels.rule }} moved the active role of {{ $labels.cluster }} off an unhealthy member', runbook: holdfast journal}
  - alert: HoldfastRoleMovesOften # a rolling restart of three members takes up to three elections
    expr: max by (cluster) (changes(holdfast_consensus_term[15m])) > 4
    labels: {severity: warning}
    annotations: {summary: '{{ $labels.cluster }} had {{ $value }} elections within 15 minutes', runbook: holdfast journal}
  - alert: HoldfastFinding
    expr: max by (cluster, instance, rule) (holdfast_finding{severity="error"} unless on (cluster, instance, rule) holdfast_finding_cause) == 1
    for: 30s
    labels: {severity: critical}
    annotations: {summary: '{{ $labels.instance }}: {{ $labels.rule }}', runbook: holdfast ha doctor}
  - alert: HoldfastWarning
    expr: max by (cluster, instance, rule) (holdfast_finding{severity="warning"} unless on (cluster, instance, rule) holdfast_finding_cause) == 1
    for: 10m
    labels: {severity: warning}
    annotations: {summary: '{{ $labels.instance }}: {{ $labels.rule }}', runbook: holdfast ha doctor}
  - alert: HoldfastSlowWrites
    expr: histogram_quantile(0.99, sum by (cluster, port, le) (rate(holdfast_port_request_seconds_bucket{kind="write"}[5m]))) > 0.25
    for: 10m
    labels: {severity: warning}
    annotations: {summary: 'p99 write latency is above 250 ms on the {{ $labels.port }} port of {{ $labels.cluster }}', runbook: holdfast trace slow}
  - alert: HoldfastSlowReads # on the API port, the time of a read includes sending a list of any length
    expr: histogram_quantile(0.99, sum by (cluster, port, le) (rate(holdfast_port_request_seconds_bucket{kind="read",port!="api"}[5m]))) > 1
    for: 10m
    labels: {severity: warning}
    annotations: {summary: 'p99 read latency is above 1 s on the {{ $labels.port }} port of {{ $labels.cluster }}', runbook: holdfast trace slow}
  - alert: HoldfastRequestErrors # the errors of one failover leave the window before it fires
    expr: |
      sum by (cluster, instance, port) (rate(holdfast_port_errors_total{fault="server"}[5m]))
        > 0.05 * sum by (cluster, instance, port) (rate(holdfast_port_requests_total[5m]))
    for: 10m
    labels: {severity: warning}
    annotations: {summary: 'over 5% of requests fail on the {{ $labels.port }} port of {{ $labels.instance }}', runbook: holdfast doctor}
  - alert: HoldfastAuditGap
    expr: sum by (cluster, instance, category) (increase(holdfast_audit_lines_dropped_total[15m])) > 0
    labels: {severity: warning}
    annotations: {summary: '{{ $labels.instance }} dropped audit lines about {{ $labels.category }}', runbook: journalctl -u holdfastd -g audit_lines_dropped}

# Example alerting rules for the metrics of xcatha-setup status --format prometheus, written every minute on both nodes.
groups:
  - name: xcatha
    rules:
      # One node that sees it running is enough, unless its metrics are old.
      - alert: XcatManagementNodeDown
        expr: max by (address) (xcatha_management_node_up and on (instance) time() - xcatha_status_timestamp_seconds < 300) == 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: The xCAT management node {{ $labels.address }} is not running.

      - alert: XcatClusterNotAnswering
        expr: xcatha_cluster_up == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Pacemaker does not answer on {{ $labels.instance }}.

      # A reboot of the passive node and its first test take a few minutes.
      - alert: XcatCannotFailOver
        expr: xcatha_failover_ready == 0 and on (instance) xcatha_management_node_up == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The xCAT management node cannot fail over. Run xcatha-setup status on {{ $labels.instance }}.

      - alert: XcatServiceDown
        expr: xcatha_service_up == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The xCAT service {{ $labels.service }} is down or has a problem. Run xcatha-setup status on {{ $labels.instance }}.

      - alert: XcatDegraded
        expr: xcatha_status_code == 1 and on (instance) xcatha_failover_ready == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The xCAT management node is degraded or has had failures. Run xcatha-setup status on {{ $labels.instance }}.

      # The timer tries again every hour.
      - alert: XcatBackupFailed
        expr: xcatha_backup_failed == 1
        for: 2h
        labels:
          severity: warning
        annotations:
          summary: The backup of the xCAT management node has failed. Run xcatha-setup status on {{ $labels.instance }}.

      - alert: XcatBackupOld
        expr: time() - xcatha_last_backup_timestamp_seconds > 2 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: The newest good backup of the xCAT management node is over two days old. Run xcatha-setup check on {{ $labels.instance }}.

      - alert: XcatManagementNodeMoved
        expr: time() - max by (address) (xcatha_management_node_start_timestamp_seconds) < 900
        labels:
          severity: info
        annotations:
          summary: The xCAT management node {{ $labels.address }} has moved or restarted in the last 15 minutes.

      - alert: XcatMetricsStale
        expr: time() - xcatha_status_timestamp_seconds >= 300
        labels:
          severity: warning
        annotations:
          summary: The xcatha metrics of {{ $labels.instance }} are no longer updated.

      - alert: XcatMetricsMissing
        expr: absent(xcatha_status_timestamp_seconds)
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: No node reports xcatha metrics.

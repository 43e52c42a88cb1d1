# For promtool test rules. Each case lists every alert that fires.
rule_files: [../../packaging/monitoring/xcatha.rules.yml]
tests:
  - name: a healthy pair whose passive node is not ready for ten minutes
    interval: 1m
    input_series:
      - { series: 'xcatha_status_timestamp_seconds{instance="mn1"}', values: 0+60x40 }
      - { series: 'xcatha_cluster_up{instance="mn1"}', values: 1x40 }
      - { series: 'xcatha_management_node_up{instance="mn1",address="vip"}', values: 1x40 }
      - { series: 'xcatha_management_node_start_timestamp_seconds{instance="mn1",address="vip"}', values: -9000x40 }
      - { series: 'xcatha_failover_ready{instance="mn1"}', values: 1x19 0x9 1x10 }
      - { series: 'xcatha_status_code{instance="mn1"}', values: 0x19 1x9 0x10 }
      - { series: 'xcatha_service_up{instance="mn1",service="named"}', values: 1x40 }
    promql_expr_test:
      - { expr: &firing 'count by (alertname, instance) (ALERTS{alertstate="firing"})', eval_time: 29m, exp_samples: [] }

  - name: it has failed over, and the other node has no cluster
    interval: 1m
    input_series:
      - { series: 'xcatha_status_timestamp_seconds{instance="mn1"}', values: 0+60x40 }
      - { series: 'xcatha_cluster_up{instance="mn1"}', values: 0x40 }
      - { series: 'xcatha_management_node_up{instance="mn1",address="vip"}', values: 0x40 }
      - { series: 'xcatha_failover_ready{instance="mn1"}', values: 0x40 }
      - { series: 'xcatha_status_timestamp_seconds{instance="mn2"}', values: 0+60x40 }
      - { series: 'xcatha_management_node_up{instance="mn2",address="vip"}', values: 1x40 }
      - { series: 'xcatha_management_node_start_timestamp_seconds{instance="mn2",address="vip"}', values: 0x40 }
      - { series: 'xcatha_failover_ready{instance="mn2"}', values: 0x40 }
      - { series: 'xcatha_status_code{instance="mn2"}', values: 1x40 }
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="XcatClusterNotAnswering",instance="mn1"}', value: 1 }
          - { labels: '{alertname="XcatManagementNodeMoved"}', value: 1 }
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="XcatClusterNotAnswering",instance="mn1"}', value: 1 }
          - { labels: '{alertname="XcatCannotFailOver",instance="mn2"}', value: 1 }

  - name: it is down, and the old file of the other node says otherwise
    interval: 1m
    input_series:
      - { series: 'xcatha_status_timestamp_seconds{instance="mn1"}', values: 0x40 }
      - { series: 'xcatha_management_node_up{instance="mn1",address="vip"}', values: 1x40 }
      - { series: 'xcatha_status_timestamp_seconds{instance="mn2"}', values: 0+60x40 }
      - { series: 'xcatha_management_node_up{instance="mn2",address="vip"}', values: 0x40 }
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="XcatManagementNodeDown"}', value: 1 }
          - { labels: '{alertname="XcatMetricsStale",instance="mn1"}', value: 1 }

  - name: a service is down
    interval: 1m
    input_series:
      - { series: 'xcatha_status_timestamp_seconds{instance="mn1"}', values: 0+60x40 }
      - { series: 'xcatha_failover_ready{instance="mn1"}', values: 1x40 }
      - { series: 'xcatha_status_code{instance="mn1"}', values: 1x40 }
      - { series: 'xcatha_service_up{instance="mn1",service="http"}', values: 0x40 }
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="XcatServiceDown",instance="mn1"}', value: 1 }
          - { labels: '{alertname="XcatDegraded",instance="mn1"}', value: 1 }

  - name: the backup has failed for three days
    interval: 1m
    input_series:
      - { series: 'xcatha_status_timestamp_seconds{instance="mn1"}', values: 0+60x140 }
      - { series: 'xcatha_backup_failed{instance="mn1"}', values: 1x140 }
      - { series: 'xcatha_last_backup_timestamp_seconds{instance="mn1"}', values: -259200x140 }
    promql_expr_test:
      - expr: *firing
        eval_time: 130m
        exp_samples:
          - { labels: '{alertname="XcatBackupFailed",instance="mn1"}', value: 1 }
          - { labels: '{alertname="XcatBackupOld",instance="mn1"}', value: 1 }

  - name: no node reports
    interval: 1m
    input_series: []
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="XcatMetricsMissing"}', value: 1 }

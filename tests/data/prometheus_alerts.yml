# Stories for etc/prometheus/tandemq.rules.yml, played by promtool: `make monitoring-test`. A series
# has a sample every 15 seconds, the slowest scrape that the rules allow: '1x3 0x7' is one minute of
# 1, then two minutes of 0. The nodes of the pair p are a and b.
rule_files: [../../etc/prometheus/tandemq.rules.yml]
evaluation_interval: 10s
tests:
  # At minute 5 the primary a hands over to b, at 10 b hands over to a. At 15 the standby b
  # restarts, at 20 the primary a. One of the nodes is always scraped late.
  - name: a planned switchover and planned restarts are silent
    interval: 15s
    input_series:
      - series: up{job="tandemq", pair="p", instance="a"}
        values: 1x79 0 1x39
      - series: up{job="tandemq", pair="p", instance="b"}
        values: 1x59 0 1x59
      - series: tandemq_role{pair="p", instance="a", role="primary"}
        values: 1x20 0x19 1x38 stale 0x39
      - series: tandemq_role{pair="p", instance="b", role="primary"}
        values: 0x19 1x19 0x19 stale 0x19 1x39
      - series: tandemq_standby_ready{pair="p", instance="a"}
        values: 1x19 0x1 1x17 0x1 1x17 0x1 1x17 stale 0 1x38
      - series: tandemq_standby_ready{pair="p", instance="b"}
        values: 1x19 0x1 1x17 0x1 1x17 stale 0 1x17 0x1 1x38
      - series: tandemq_serves_if_peer_dies{pair="p", instance="a"}
        values: 1x19 0x1 1x57 stale 0 1x38
      - series: tandemq_serves_if_peer_dies{pair="p", instance="b"}
        values: 1x39 0x1 1x17 stale 0 1x58
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[30m])
        eval_time: 30m
        exp_samples: []
      - expr: group by (alertname) (count_over_time(ALERTS{alertstate="pending"}[30m]))
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="TandemqNoPrimary"}', value: 1}
          - {labels: '{alertname="TandemqTwoPrimaries"}', value: 1}
          - {labels: '{alertname="TandemqNodeDown"}', value: 1}
          - {labels: '{alertname="TandemqNoFailover"}', value: 1}

  # The standby a is down from minute 10. The messages are replayed at 15.
  - name: messages are set aside until they are replayed
    interval: 15s
    input_series:
      - {series: 'tandemq_set_aside_messages{pair="p", instance="a"}', values: 0x19 7x19 stale}
      - {series: 'tandemq_set_aside_messages{pair="p", instance="b"}', values: 0x19 7x39 0x20}
    promql_expr_test:
      - expr: &set_aside count(ALERTS{alertname="TandemqMessagesSetAside", alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - {expr: *set_aside, eval_time: 6m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: *set_aside, eval_time: 14m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: *set_aside, eval_time: 16m, exp_samples: []}

  # a dies at minute 5 and b takes over. b dies at 10. Both are back at 15.
  - name: a node dies, then the other one
    interval: 15s
    input_series:
      - series: up{job="tandemq", pair="p", instance="a"}
        values: 1x19 0x39 1x20
      - series: up{job="tandemq", pair="p", instance="b"}
        values: 1x39 0x19 1x20
      - series: tandemq_role{pair="p", instance="a", role="primary"}
        values: 1x19 stale _x39 0x20
      - series: tandemq_role{pair="p", instance="b", role="primary"}
        values: 0x19 1x19 stale _x19 1x20
      - series: tandemq_standby_ready{pair="p", instance="b"}
        values: 1x19 0x19 stale _x19 1x20
    promql_expr_test:
      - expr: &firing count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="TandemqNodeDown"}', value: 1}
          - {labels: '{alertname="TandemqNoFailover"}', value: 1}
      - expr: *firing
        eval_time: 13m
        exp_samples:
          - {labels: '{alertname="TandemqNodeDown"}', value: 2}
          - {labels: '{alertname="TandemqNoPrimary"}', value: 1}
      - expr: *firing
        eval_time: 18m
        exp_samples: []

  - name: a pair whose targets have disappeared has no primary
    interval: 15s
    input_series:
      - {series: 'up{job="tandemq", pair="p", instance="a"}', values: 1x19 stale}
      - {series: 'tandemq_role{pair="p", instance="a", role="primary"}', values: 1x19 stale}
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples: [{labels: '{alertname="TandemqNoPrimary"}', value: 1}]

  - name: drops before the first scrape of a node raise an alert, and the alert ends
    interval: 15s
    input_series:
      - {series: 'tandemq_messages_dropped_total{instance="a", reason="queue_full"}', values: 500x40}
      - {series: 'tandemq_uptime_seconds{instance="a"}', values: 3+15x40}
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples: [{labels: '{alertname="TandemqMessagesDropped"}', value: 1}]
      - expr: *firing
        eval_time: 6m
        exp_samples: []

  - name: a forecast raises one alert at once, and missing clients raise one after five minutes
    interval: 15s
    input_series:
      - {series: 'tandemq_problems{instance="a", kind="disk_filling"}', values: 1x8 0x31}
      - {series: 'tandemq_problems{instance="b", kind="disk_filling"}', values: 1x8 0x31}
      - {series: 'tandemq_problems{instance="a", kind="clients_missing"}', values: 1x40}
    promql_expr_test:
      - expr: *firing
        eval_time: 20s
        exp_samples: [{labels: '{alertname="TandemqSoonFull"}', value: 1}]
      - expr: *firing
        eval_time: 6m
        exp_samples: [{labels: '{alertname="TandemqClientsMissing"}', value: 1}]

  # The nodes lose each other at minute 5, and meet again at 10.
  - name: both nodes lead
    interval: 15s
    input_series:
      - series: up{job="tandemq", pair="p", instance="a"}
        values: 1x60
      - series: tandemq_role{pair="p", instance="a", role="primary"}
        values: 1x60
      - series: tandemq_role{pair="p", instance="b", role="primary"}
        values: 0x19 1x19 0x20
    promql_expr_test:
      - expr: *firing
        eval_time: 8m
        exp_samples: [{labels: '{alertname="TandemqTwoPrimaries"}', value: 1}]
      - expr: *firing
        eval_time: 13m
        exp_samples: []

  # The address is away for one scrape at minute 2, and from minute 5 to 10. Both nodes know it.
  - name: an address that does not lead to the primary raises one alert for the pair
    interval: 15s
    input_series:
      - {series: 'tandemq_primary_reachable{pair="p", instance="a"}', values: 1x7 0 1x10 0x19 1x20}
      - {series: 'tandemq_primary_reachable{pair="p", instance="b"}', values: 1x19 0x19 1x20}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[5m])
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 6m
        exp_samples: [{labels: '{alertname="TandemqPrimaryUnreachable"}', value: 1}]
      - expr: *firing
        eval_time: 11m
        exp_samples: []

  # From minute 5 to 20 each value is beyond its limit.
  - name: each limit has its alert, and the alert ends
    interval: 15s
    input_series:
      - {series: 'tandemq_core_up{instance="a"}', values: 1x19 0x59 1x40}
      - {series: 'tandemq_standby_ready{instance="a"}', values: 1x19 0x59 1x40}
      - {series: 'tandemq_problems{kind="vip_unchecked"}', values: 0x19 1x59 0x40}
      - {series: 'tandemq_problems{kind="port_blocked"}', values: 0x19 1x59 0x40}
      - {series: 'tandemq_problems{kind="denied"}', values: 1x120}
      - {series: 'tandemq_relay_up{instance="a"}', values: 1x19 0x59 1x40}
      - {series: 'tandemq_relay_up{instance="b"}', values: 0x120}
      - {series: 'tandemq_peer_connected{instance="b"}', values: 0x120}
      - {series: 'tandemq_witness_up{instance="a"}', values: 1x19 0x59 1x40}
      - {series: 'tandemq_witness_writable{instance="b"}', values: 1x19 0x59 1x40}
      - {series: 'tandemq_peer_connected{instance="a"}', values: 1x120}
      - {series: 'tandemq_second_path_silence_seconds{instance="a"}', values: 0.1x19 60x59 0.1x40}
      - {series: 'tandemq_different_settings{instance="a"}', values: 0x19 2x59 0x40}
      - {series: 'tandemq_connections{instance="a"}', values: 85x19 86x59 85x40}
      - {series: 'tandemq_connections_max{instance="a"}', values: 100x120}
      - {series: 'tandemq_deepest_queue_messages{instance="a"}', values: 900x120}
      - {series: 'tandemq_filling_queues{instance="a", percent="80"}', values: 0x19 1x59 0x40}
      - {series: 'tandemq_messages_dropped_total{reason="queue_full"}', values: 0x19 0+1x59 60x40}
      - {series: 'tandemq_messages_dropped_total{reason="expired"}', values: 0+1x120}
      - {series: 'tandemq_subscription_bytes{instance="a"}', values: 200x19 201x59 200x40}
      - {series: 'tandemq_memory_max_bytes{instance="a"}', values: 1000x120}
      - {series: 'tandemq_memory_pressure{instance="a"}', values: 0x19 1x59 0x40}
      - {series: 'tandemq_disk_free_bytes{instance="a"}', values: 200x19 199x59 200x40}
      - {series: 'tandemq_disk_low_bytes{instance="a"}', values: 100x120}
      - {series: 'tandemq_fsync_duration_seconds_bucket{le="0.05"}', values: 0+5x19 100x59 100+5x40}
      - {series: 'tandemq_fsync_duration_seconds_bucket{le="0.1"}', values: 0+5x120}
      - {series: 'tandemq_fsync_duration_seconds_bucket{le="+Inf"}', values: 0+5x120}
      - {series: 'tandemq_tls_certificate_expires_seconds', values: 1209600x19 1209599x59 9e6x40}
      - {series: 'tandemq_tls_certificate_renewal_seconds', values: 1209600x120}
      - {series: 'tandemq_store_damaged{instance="a"}', values: 0x19 1x59 0x40}
      - {series: 'tandemq_audit_lost_total{instance="a"}', values: 0x19 0+1x59 60x40}
      - {series: 'tandemq_bridge_up{bridge="west"}', values: 1x19 0x59 1x40}
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 5m45s
        exp_samples:
          - {labels: '{alertname="TandemqMessagesDropped"}', value: 1}
          - {labels: '{alertname="TandemqStoreDamaged"}', value: 1}
          - {labels: '{alertname="TandemqCertificateExpires"}', value: 1}
          - {labels: '{alertname="TandemqAuditLost"}', value: 1}
      - expr: *firing
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="TandemqNodeDown"}', value: 1}
          - {labels: '{alertname="TandemqNoFailover"}', value: 1}
          - {labels: '{alertname="TandemqVipUnchecked"}', value: 1}
          - {labels: '{alertname="TandemqClientsCutOff"}', value: 1}
          - {labels: '{alertname="TandemqRelayDown"}', value: 1}
          - {labels: '{alertname="TandemqWitnessDown"}', value: 2}
          - {labels: '{alertname="TandemqSecondPathDown"}', value: 1}
          - {labels: '{alertname="TandemqSettingsDiffer"}', value: 1}
          - {labels: '{alertname="TandemqConnectionsNearLimit"}', value: 1}
          - {labels: '{alertname="TandemqQueueNearLimit"}', value: 1}
          - {labels: '{alertname="TandemqMessagesDropped"}', value: 1}
          - {labels: '{alertname="TandemqSubscriptionMemory"}', value: 1}
          - {labels: '{alertname="TandemqMemoryPressure"}', value: 1}
          - {labels: '{alertname="TandemqDiskLow"}', value: 1}
          - {labels: '{alertname="TandemqStoreDamaged"}', value: 1}
          - {labels: '{alertname="TandemqSlowDisk"}', value: 1}
          - {labels: '{alertname="TandemqCertificateExpires"}', value: 1}
          - {labels: '{alertname="TandemqAuditLost"}', value: 1}
          - {labels: '{alertname="TandemqBridgeDown"}', value: 1}
      - expr: *firing
        eval_time: 30m
        exp_samples: []

  # From minute 5 to 10 each problem of a sink is open.
  - name: a failing sink raises its alert after two minutes, and one that leaves records out at once
    interval: 15s
    input_series:
      - {series: 'tandemq_problems{kind="sink_stalled"}', values: 0x19 1x19 0x20}
      - {series: 'tandemq_problems{kind="sink_not_reading"}', values: 0x19 1x19 0x20}
      - {series: 'tandemq_problems{kind="sink_fenced"}', values: 0x19 1x19 0x20}
      - {series: 'tandemq_problems{kind="sink_unsubscribed"}', values: 0x19 1x19 0x20}
      - {series: 'tandemq_problems{kind="sink_backlog"}', values: 0x19 1x19 0x20}
      - {series: 'tandemq_problems{kind="standby_sink"}', values: 0x19 1x19 0x20}
      - {series: 'tandemq_problems{kind="sink_few_replicas"}', values: 0x19 1x19 0x20}
      - {series: 'tandemq_problems{kind="sink_lost_records"}', values: 0x19 1x19 0x20}
      - {series: 'tandemq_problems{kind="sink_refused_rows"}', values: 0x19 1x19 0x20}
      - {series: 'tandemq_problems{kind="sink_refused_records"}', values: 0x19 1x19 0x20}
      - {series: 'tandemq_problems{kind="sink_skipped"}', values: 0x19 1x19 0x20}
      - {series: 'tandemq_problems{kind="sink_lost_rows"}', values: 0x19 1x19 0x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 6m30s
        exp_samples: [{labels: '{alertname="TandemqSinkLeftOut"}', value: 5}]
      - expr: *firing
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="TandemqSinkFailing"}', value: 7}
          - {labels: '{alertname="TandemqSinkLeftOut"}', value: 5}
      - expr: *firing
        eval_time: 11m
        exp_samples: []

  # The disk of a is stalled from minute 5 to 7.
  - name: a stalled disk raises its alert at once, and the alert ends
    interval: 15s
    input_series:
      - {series: 'tandemq_disk_stalled_seconds{instance="a"}', values: 0x19 2+15x7 0x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 5m20s
        exp_samples: [{labels: '{alertname="TandemqDiskStalled"}', value: 1}]
      - expr: *firing
        eval_time: 9m
        exp_samples: []

  - name: a broker without a standby, and a pair that an operator promotes, are silent
    interval: 15s
    input_series:
      - {series: 'up{job="tandemq", pair="alone", instance="c"}', values: 1x40}
      - {series: 'tandemq_role{pair="alone", instance="c", role="primary"}', values: 1x40}
      - {series: 'tandemq_node_info{pair="p", instance="b", policy="manual"}', values: 1x40}
      - {series: 'tandemq_role{pair="p", instance="b", role="primary"}', values: 0x40}
      - {series: 'tandemq_standby_ready{pair="p", instance="b"}', values: 1x40}
      - {series: 'tandemq_serves_if_peer_dies{pair="p", instance="b"}', values: 0x40}
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples: []

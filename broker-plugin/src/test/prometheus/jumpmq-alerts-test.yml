# When the alerts fire. Run with: promtool test rules jumpmq-alerts-test.yml
rule_files:
  - ../../main/grafana/jumpmq-alerts.yml
tests:
  - name: a failover is silent, and an outage is one alert for all nodes
    interval: 1m
    input_series:
      - series: jumpmq_replication_leaderless_queues{job="mq", instance="n1"}
        values: 0 7 0 0 2x5
      - series: jumpmq_replication_leaderless_queues{job="mq", instance="n2"}
        values: 0 7 0 0 2x5
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[4m])
        eval_time: 4m
      - expr: &firing count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples: [{labels: '{alertname="JumpMqQuorumQueuesDown"}', value: 1}]
  - name: a queue with a leader but below its minimum is down
    interval: 1m
    input_series:
      - series: jumpmq_replication_leaderless_queues{job="mq", instance="n1"}
        values: 0x5
      - series: jumpmq_replication_below_minimum_queues{job="mq", instance="n1"}
        values: 1x5
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples: [{labels: '{alertname="JumpMqQuorumQueuesDown"}', value: 1}]
  - name: retries that succeed are silent, and a key that is stuck for ten minutes alerts until it is freed
    interval: 1m
    input_series:
      - series: jumpmq_stuck_oldest_seconds{job="mq", instance="n1", vhost="/", queue="busy"}
        values: 90x15
      - series: jumpmq_stuck_oldest_seconds{job="mq", instance="n1", vhost="/", queue="orders"}
        values: 0+60x12 0
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
      - expr: *firing
        eval_time: 11m
        exp_samples: [{labels: '{alertname="JumpMqKeyIsStuck"}', value: 1}]
      - expr: *firing
        eval_time: 13m
  - name: a restart may leave queues under-replicated for a minute
    interval: 1m
    input_series:
      - series: jumpmq_replication_under_replicated_queues{job="mq", instance="n1"}
        values: 0 12 0 12x5
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
      - expr: *firing
        eval_time: 5m
        exp_samples: [{labels: '{alertname="JumpMqQueuesUnderReplicated"}', value: 1}]
  - name: only the reachable follower that keeps lagging is named
    interval: 1m
    input_series:
      - series: jumpmq_replication_lag_seconds{job="mq", instance="n1", follower="n2"}
        values: 0.01 0.01 0.01 0.01 0.01 0.4 0.4
      - series: jumpmq_replication_lag_seconds{job="mq", instance="n1", follower="n3"}
        values: 0.4x6
      - series: jumpmq_replication_lag_seconds{job="mq", instance="n1", follower="n4"}
        values: 1+60x6
      - series: jumpmq_cluster_member_reachable{job="mq", instance="n1", member="n4"}
        values: 0x6
    promql_expr_test:
      - expr: count by (alertname, follower) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="JumpMqFollowerLags", follower="n3"}', value: 1}
          - {labels: '{alertname="JumpMqNodeUnreachable"}', value: 1}
  - name: one restart that removes many followers is no flapping
    interval: 1m
    input_series:
      - series: jumpmq_replication_removals_total{job="mq", instance="n1"}
        values: 0 500x9 501+1x10
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
      - expr: *firing
        eval_time: 20m
        exp_samples: [{labels: '{alertname="JumpMqFollowersFlap"}', value: 1}]
  - name: one healed record is reported
    interval: 1m
    input_series:
      - series: jumpmq_replication_healed_records_total{job="mq", instance="n1"}
        values: 0x5 1x5
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
      - expr: *firing
        eval_time: 7m
        exp_samples: [{labels: '{alertname="JumpMqRecordsHealed"}', value: 1}]
  - name: a router that is cut off is reported, and its view of the others is not
    interval: 1m
    input_series:
      - series: jumpmq_router_cut_off{job="mq", instance="r1"}
        values: 1x10
      - series: jumpmq_cluster_quorum{job="mq", instance="r1"}
        values: 0x10
      - series: jumpmq_ring_down_ratio{job="mq", instance="r1", vhost="/", exchange="e"}
        values: 1x10
      - series: jumpmq_replication_leaderless_queues{job="mq", instance="r1"}
        values: 5x10
      - series: jumpmq_replication_below_minimum_queues{job="mq", instance="r1"}
        values: 5x10
      - series: jumpmq_routers{job="mq", instance="r1", state="down"}
        values: 4x10
      - series: jumpmq_routers{job="mq", instance="n1", state="down"}
        values: 0x4 1x5
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: [{labels: '{alertname="JumpMqRouterIsCutOff"}', value: 1}]
      - expr: *firing
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="JumpMqRouterIsCutOff"}', value: 1}
          - {labels: '{alertname="JumpMqRoutersAreDown"}', value: 1}
  - name: a short hand-over is silent, and one that is stuck is an alert
    interval: 1m
    input_series:
      - series: jumpmq_elastic_longest_wait_seconds{job="mq", instance="n1", vhost="/", queue="q"}
        values: 0 30 0 60 120 180
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[4m])
        eval_time: 4m
      - expr: *firing
        eval_time: 5m
        exp_samples: [{labels: '{alertname="JumpMqHandOverWaits"}', value: 1}]
  - name: a partitioned node is reported, and its view of the others is not
    interval: 1m
    input_series:
      - series: jumpmq_cluster_quorum{job="mq", instance="n3"}
        values: 0x5
      - series: jumpmq_cluster_member_reachable{job="mq", instance="n3", member="n1"}
        values: 0x5
      - series: jumpmq_cluster_member_reachable{job="mq", instance="n1", member="n3"}
        values: 0x5
      - series: jumpmq_cluster_member_reachable{job="mq", instance="n2", member="n3"}
        values: 0x5
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="JumpMqNoQuorum"}', value: 1}
          - {labels: '{alertname="JumpMqNodeUnreachable"}', value: 1}
  - name: only a target that was JumpMQ is reported as down
    interval: 1m
    input_series:
      - series: up{job="mq", instance="n1"}
        values: 1 0x60
      - series: jumpmq_cluster_members{job="mq", instance="n1"}
        values: 1 stale
      - series: up{job="mq", instance="other"}
        values: 1 0x60
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
      - expr: *firing
        eval_time: 60m
        exp_samples: [{labels: '{alertname="JumpMqTargetDown"}', value: 1}]
  - name: a later scrape is no catalog lag, and a stuck index is
    interval: 1m
    input_series:
      - series: jumpmq_cluster_applied_index{job="mq", instance="n1"}
        values: 100+100x20
      - series: jumpmq_cluster_applied_index{job="mq", instance="n2"}
        values: 50+100x20
      - series: jumpmq_cluster_applied_index{job="mq", instance="r1"}
        values: 50+100x10 1050x9
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
      - expr: *firing
        eval_time: 18m
        exp_samples: [{labels: '{alertname="JumpMqCatalogLags"}', value: 1}]
  - name: a key that is hot on a quiet router is not hot in the cluster
    interval: 1m
    input_series:
      - series: jumpmq_ring_hottest_key_ratio{job="mq", instance="r1", vhost="/", exchange="e"}
        values: 1x40
      - series: jumpmq_ring_routed_total{job="mq", instance="r1", vhost="/", exchange="e", destination="q"}
        values: 0+60x40
      - series: jumpmq_ring_hottest_key_ratio{job="mq", instance="n1", vhost="/", exchange="e"}
        values: 0x20 0.5x19
      - series: jumpmq_ring_routed_total{job="mq", instance="n1", vhost="/", exchange="e", destination="q"}
        values: 0+6000x40
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
      - expr: *firing
        eval_time: 35m
        exp_samples: [{labels: '{alertname="JumpMqHotKey"}', value: 1}]
  - name: a queue without consumers is critical, unless it keeps dead letters
    interval: 1m
    input_series:
      - series: jumpmq_queue_problem{job="mq", instance="n1", vhost="/", queue="q", kind="no_consumers", severity="warning"}
        values: 1x10 stale
      - series: jumpmq_queue_problem{job="mq", instance="n1", vhost="/", queue="q", kind="no_consumers", severity="critical"}
        values: _x11 1x9
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="JumpMqDeadLettersHaveNoConsumer"}', value: 1}]
      - expr: *firing
        eval_time: 17m
        exp_samples: [{labels: '{alertname="JumpMqElasticQueueHasNoMembers"}', value: 1}]
  - name: a consumer without a prefetch limit may delay messages briefly
    interval: 1m
    input_series:
      - series: jumpmq_elastic_prefetched_without_limit_messages{job="mq", instance="n1", vhost="/", queue="q"}
        values: 500x3 0x5 500x10
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
      - expr: *firing
        eval_time: 17m
        exp_samples: [{labels: '{alertname="JumpMqConsumerHasNoPrefetchLimit"}', value: 1}]
  - name: the verdict high_prefetch is silent until it lasts
    interval: 1m
    input_series:
      - series: jumpmq_elastic_high_prefetch{job="mq", instance="n1", vhost="/", queue="q"}
        values: 1x3 0x5 1x10
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
      - expr: *firing
        eval_time: 17m
        exp_samples: [{labels: '{alertname="JumpMqConsumerPrefetchesTooMuch"}', value: 1}]
  - name: the verdict failing_member is silent until it lasts
    interval: 1m
    input_series:
      - series: jumpmq_elastic_failing_member{job="mq", instance="n1", vhost="/", queue="q"}
        values: 1x3 0x5 1x10
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
      - expr: *firing
        eval_time: 17m
        exp_samples: [{labels: '{alertname="JumpMqMemberFails"}', value: 1}]
  - name: the verdict frequent_failures is silent until it lasts
    interval: 1m
    input_series:
      - series: jumpmq_elastic_frequent_failures{job="mq", instance="n1", vhost="/", queue="q"}
        values: 1x3 0x5 1x10
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
      - expr: *firing
        eval_time: 17m
        exp_samples: [{labels: '{alertname="JumpMqManyMessagesFail"}', value: 1}]
  - name: a short outage is silent, and a long one is not
    interval: 1m
    input_series:
      - series: jumpmq_elastic_outage_seconds{job="mq", instance="n1", vhost="/", queue="q"}
        values: 0 60 0 0+60x5 0x5
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
      - expr: *firing
        eval_time: 7m
        exp_samples: [{labels: '{alertname="JumpMqAllKeysFail"}', value: 1}]
      - expr: *firing
        eval_time: 12m
  - name: one outage is silent, and three are not
    interval: 1m
    input_series:
      - series: jumpmq_elastic_outages_total{job="mq", instance="n1", vhost="/", queue="q"}
        values: 0 1x6 2x6 3x6
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
      - expr: *firing
        eval_time: 17m
        exp_samples: [{labels: '{alertname="JumpMqOutagesRecur"}', value: 1}]
  - name: a timeout is reported for a while
    interval: 1m
    input_series:
      - series: jumpmq_elastic_timeouts_total{job="mq", instance="n1", vhost="/", queue="q"}
        values: 0x5 1x30
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
      - expr: *firing
        eval_time: 8m
        exp_samples: [{labels: '{alertname="JumpMqDeliveriesTimeOut"}', value: 1}]
      - expr: *firing
        eval_time: 30m
  - name: a pause is reported after an hour, and its backlog is not lag
    interval: 1m
    input_series:
      - series: jumpmq_queue_paused_seconds{job="mq", instance="n1", vhost="/", queue="q"}
        values: 0+60x70 0x30
      - series: jumpmq_queue_paused{job="mq", instance="n1", vhost="/", queue="q"}
        values: 1x70 0x30
      - series: jumpmq_elastic_outage{job="mq", instance="n1", vhost="/", queue="q"}
        values: 0x100
      - series: jumpmq_elastic_largest_backlog_messages{job="mq", instance="n1", vhost="/", queue="q"}
        values: 20000x100
    promql_expr_test:
      - expr: *firing
        eval_time: 50m
      - expr: *firing
        eval_time: 65m
        exp_samples: [{labels: '{alertname="JumpMqQueueIsPaused"}', value: 1}]
      - expr: *firing
        eval_time: 95m
        exp_samples: [{labels: '{alertname="JumpMqMemberFallsBehind"}', value: 1}]
  - name: a large backlog is silent within the expected wait, and so is a row that is only information
    interval: 1m
    input_series:
      - series: jumpmq_elastic_largest_backlog_messages{job="mq", instance="n1", vhost="/", queue="q"}
        values: 20000x100
      - series: jumpmq_elastic_within_expected_wait{job="mq", instance="n1", vhost="/", queue="q"}
        values: 1x60 0x40
      - series: jumpmq_queue_problem{job="mq", instance="n1", vhost="/", queue="r", kind="hanging", severity="info"}
        values: 1x100
    promql_expr_test:
      - expr: *firing
        eval_time: 55m
      - expr: *firing
        eval_time: 85m
        exp_samples: [{labels: '{alertname="JumpMqMemberFallsBehind"}', value: 1}]
  - name: a rolling restart of members is silent, and a restart loop is not
    interval: 1m
    input_series:
      - series: jumpmq_elastic_buckets_moved_total{job="mq", instance="n1", vhost="/", queue="q"}
        values: 0+100x15 1500x29 1600+100x40
    promql_expr_test:
      - expr: *firing
        eval_time: 45m
      - expr: *firing
        eval_time: 85m
        exp_samples: [{labels: '{alertname="JumpMqMembersFlap"}', value: 1}]
  - name: a critical problem without an alert of its own is reported, and so are dead letters that wait
    interval: 1m
    input_series:
      - series: jumpmq_queue_problem{job="mq", instance="n1", vhost="/", queue="q", kind="retirement_blocked", severity="critical"}
        values: _x11 1x5 stale
      - series: jumpmq_problems{job="mq", instance="n1", kind="out_of_service", severity="critical"}
        values: 0x20 1x5
      - series: jumpmq_queue_problem{job="mq", instance="n1", vhost="/", queue="q", kind="outage", severity="critical"}
        values: 1x16
      - series: jumpmq_queue_problem{job="mq", instance="n1", vhost="/", queue="q", kind="dead_letters_waiting", severity="warning"}
        values: 1x7 stale
    promql_expr_test:
      - expr: *firing
        eval_time: 6m
        exp_samples: [{labels: '{alertname="JumpMqDeadLettersWait"}', value: 1}]
      - expr: *firing
        eval_time: 15m
        exp_samples: [{labels: '{alertname="JumpMqCriticalProblem"}', value: 1}]
      - expr: *firing
        eval_time: 25m
        exp_samples: [{labels: '{alertname="JumpMqNodeOutOfService"}', value: 1}]
  - name: refused requests are reported only if they go on
    interval: 1m
    input_series:
      - series: jumpmq_problems{job="mq", instance="n1", kind="requests_refused", severity="warning"}
        values: 1x5 0x5 1x15
    promql_expr_test:
      - expr: *firing
        eval_time: 11m
        exp_samples: []
      - expr: *firing
        eval_time: 25m
        exp_samples: [{labels: '{alertname="JumpMqRequestsRefused"}', value: 1}]
  - name: a former node is reported while it keeps connecting
    interval: 1m
    input_series:
      - series: jumpmq_problems{job="mq", instance="n1", kind="former_node", severity="warning"}
        values: 1x5 0x5
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples: [{labels: '{alertname="JumpMqFormerNode"}', value: 1}]
      - expr: *firing
        eval_time: 8m
        exp_samples: []
  - name: a stuck thread is still reported after its node has restarted
    interval: 1m
    input_series:
      - series: jumpmq_longest_turn_seconds{job="mq", instance="n1", thread="event loop 0"}
        values: 0 2 40 0x9
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples: []
      - expr: *firing
        eval_time: 5m
        exp_samples: [{labels: '{alertname="JumpMqThreadWasStuck"}', value: 1}]
  - name: a node that keeps refusing connections is reported
    interval: 1m
    input_series:
      - series: jumpmq_problems{job="mq", instance="n1", kind="connection_limit", severity="critical"}
        values: 0 1 0 1x5
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 6m
        exp_samples: [{labels: '{alertname="JumpMqConnectionLimit"}', value: 1}]
  - name: a heap that objects fill is reported before the node refuses them, and again when it does
    interval: 1m
    input_series:
      - series: jumpmq_problems{job="mq", instance="n1", kind="memory_alarm", severity="warning"}
        values: 1x4 0x4
      - series: jumpmq_problems{job="mq", instance="n1", kind="memory_alarm", severity="critical"}
        values: 0x4 1x4
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples: [{labels: '{alertname="JumpMqHeapFilling"}', value: 1}]
      - expr: *firing
        eval_time: 7m
        exp_samples: [{labels: '{alertname="JumpMqHeapFull"}', value: 1}]
  - name: a disk that fills is reported before it is full, and a disk that stays half full is not
    interval: 1m
    input_series:
      - series: rabbitmq_disk_space_available_bytes{job="mq", instance="n1"}
        values: 6e10-1e9x50
      - series: rabbitmq_disk_space_available_bytes{job="mq", instance="n2"}
        values: 1e9x50
      - series: rabbitmq_disk_space_available_limit_bytes{job="mq", instance="n1"}
        values: 5e7x50
      - series: rabbitmq_disk_space_available_limit_bytes{job="mq", instance="n2"}
        values: 5e7x50
    promql_expr_test:
      - expr: *firing
        eval_time: 29m
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="JumpMqDiskIsLow"}', value: 1}]
  - name: a clock that is a minute ahead is reported, and one that is right is not
    interval: 1m
    input_series:
      - series: jumpmq_system_time_seconds{job="mq", instance="n1"}
        values: 60+60x10
      - series: jumpmq_system_time_seconds{job="mq", instance="n2"}
        values: 1+60x10
    promql_expr_test:
      - expr: *firing
        eval_time: 6m
        exp_samples: [{labels: '{alertname="JumpMqClockDiffers"}', value: 1}]
  - name: a certificate is reported before and after it expires
    interval: 1m
    input_series:
      - series: jumpmq_problems{job="mq", instance="n1", kind="certificate_expiring", severity="warning"}
        values: 1x70 0x5
      - series: jumpmq_problems{job="mq", instance="n1", kind="certificate_expiring", severity="critical"}
        values: 0x70 1x5
    promql_expr_test:
      - expr: *firing
        eval_time: 65m
        exp_samples: [{labels: '{alertname="JumpMqCertificateExpires"}', value: 1}]
      - expr: *firing
        eval_time: 72m
        exp_samples: [{labels: '{alertname="JumpMqCertificateHasExpired"}', value: 1}]
  - name: a queue that is behind is reported unless its backlog shrinks
    interval: 1m
    input_series:
      - series: jumpmq_queue_problem{job="mq", instance="n1", vhost="/", queue="q", kind="behind", severity="info"}
        values: 1x20 stale
      - series: jumpmq_queue_problem{job="mq", instance="n1", vhost="/", queue="q", kind="behind", severity="warning"}
        values: _x21 1x20
    promql_expr_test:
      - expr: *firing
        eval_time: 30m
      - expr: *firing
        eval_time: 40m
        exp_samples: [{labels: '{alertname="JumpMqQueueIsBehind"}', value: 1}]
  - name: a paused queue needs no members, and a limit is not lag
    interval: 1m
    input_series:
      - series: jumpmq_elastic_ready_messages{job="mq", instance="n1", vhost="/", queue="paused"}
        values: 5x20
      - series: jumpmq_elastic_members{job="mq", instance="n1", vhost="/", queue="paused"}
        values: 0x20
      - series: jumpmq_queue_paused{job="mq", instance="n1", vhost="/", queue="paused"}
        values: 1x20
      - series: jumpmq_elastic_largest_backlog_messages{job="mq", instance="n1", vhost="/", queue="limited"}
        values: 20000x20
      - series: jumpmq_elastic_limited{job="mq", instance="n1", vhost="/", queue="limited"}
        values: 1x20
    promql_expr_test:
      - expr: *firing
        eval_time: 18m
  - name: a ring's queue without a consumer is abandoned only while a queue of that ring has one, on any node
    interval: 1m
    input_series:
      - series: jumpmq_ring_unserved_messages{job="mq", instance="n1", vhost="/", exchange="x", queue="q"}
        values: 950x20
      - series: jumpmq_ring_served_queues{job="mq", instance="n1", vhost="/", exchange="x"}
        values: 0x20
      - series: jumpmq_ring_served_queues{job="mq", instance="n2", vhost="/", exchange="x"}
        values: 0x10 2x9
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="JumpMqRingHasNoConsumers"}', value: 1}]
      - expr: *firing
        eval_time: 17m
        exp_samples: [{labels: '{alertname="JumpMqRingQueueIsAbandoned"}', value: 1}]
  - name: a queue that gives up many messages has one alert, which is critical once it drops them
    interval: 1m
    input_series:
      - series: jumpmq_queue_given_up_messages{job="mq", instance="n1", vhost="shop", queue="q"}
        values: 0x4 200x9 0x4
      - series: jumpmq_queue_given_up_dropped_messages{job="mq", instance="n1", vhost="shop", queue="q"}
        values: 0x9 50x4 0x4
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
      - expr: *firing
        eval_time: 5m
        exp_samples: [{labels: '{alertname="JumpMqQueueDeadLettersMessages"}', value: 1}]
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="JumpMqQueueDropsMessages"}', value: 1}]
      - expr: *firing
        eval_time: 15m
    alert_rule_test:
      - alertname: JumpMqQueueDropsMessages
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, job: mq, vhost: shop, queue: q}
            exp_annotations:
              summary: "Queue q in shop has dropped 50 failed messages"
              problems: dropping
              description: "They were rejected or reached the delivery limit, and no dead-letter queue has them. 'jumpmq problems' names the reason and the remedy. 'jumpmq queues pause q --all --vhost shop' stops the loss meanwhile."
  - name: unroutable messages alert only if a ring has sent them to an exchange, once for all nodes and routers
    interval: 1m
    input_series:
      - series: jumpmq_messages_dropped_total{job="mq", instance="n1", reason="unroutable"}
        values: 0+500x15
      - series: jumpmq_ring_dropped_messages_total{job="mq", instance="n1", vhost="shop", exchange="events"}
        values: 0x5 100x9
      - series: jumpmq_ring_dropped_messages_total{job="mq", instance="r1", vhost="shop", exchange="events"}
        values: 0x5 200x9
      - series: jumpmq_ring_dropped_messages_total{job="mq", instance="n1", vhost="shop", exchange="repaired"}
        values: 40x15
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
      - expr: *firing
        eval_time: 12m
    alert_rule_test:
      - alertname: JumpMqMessagesDropped
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: critical, reason: unroutable, job: mq, vhost: shop, exchange: events}
            exp_annotations:
              summary: "About 300 messages of the ring events in shop were dropped in 5 minutes"
              problems: unroutable
              description: "One of its destinations is an exchange that leads them to no queue. 'jumpmq ring show events --vhost shop' names it: bind a queue to it, or unbind it from the ring."

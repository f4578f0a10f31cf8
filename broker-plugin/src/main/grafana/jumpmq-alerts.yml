# Alert rules for Prometheus. Adjust the thresholds to your workload.
# They take one job to be one cluster, with its routers. A node without quorum and a router that is cut off see the rest
# of the cluster as down, so rules about the whole cluster ignore their view: "unless jumpmq_cluster_quorum == 0".
# The annotation "problems" names the kinds in 'jumpmq problems' that an alert reports. It has the same severity as they do.
# A wait raises no alert while it is within the queue's x-expected-wait, or the policy key expected-wait.
groups:
  - name: jumpmq-problems
    rules:
      - alert: JumpMqCriticalProblem
        # The other critical kinds have alerts of their own.
        expr: max by (job, vhost, queue, kind) (jumpmq_queue_problem{severity="critical", kind!~"outage|dropping|no_consumers"})
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "Queue {{ $labels.queue }} in {{ $labels.vhost }} has the problem {{ $labels.kind }}"
          description: "Its messages do not flow. 'jumpmq problems' gives the cause and the next step."
          problems: stopped hanging needs_consumers hot_key no_key slow_member no_prefetch_limit high_prefetch retirement_blocked behind key_memory
      - alert: JumpMqDeadLettersWait
        expr: max by (job, vhost, queue) (jumpmq_queue_problem{kind="dead_letters_waiting"})
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Queue {{ $labels.queue }} in {{ $labels.vhost }} cannot pass on its dead letters"
          description: "Its dead-letter exchange leads to no queue, or to one that is full or down. Declare and bind that queue, or make room in it."
          problems: dead_letters_waiting
      - alert: JumpMqRequestsRefused
        expr: jumpmq_problems{kind="requests_refused"} > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} keeps refusing a worker's requests"
          description: "Its jobs are not extended, postponed or backed off as it asks. 'jumpmq problems' gives the user, the cause and the remedy."
          problems: requests_refused
      - alert: JumpMqNodeOutOfService
        expr: jumpmq_problems{kind="out_of_service", severity="critical"} > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "Node {{ $labels.instance }} serves no clients"
          description: "'jumpmq problems' and the node's log give the cause."
          problems: out_of_service
      - alert: JumpMqThreadWasStuck
        # It has no "for", because a node whose thread stays stuck exits after a minute.
        expr: max by (job, instance) (max_over_time(jumpmq_longest_turn_seconds[5m])) >= 10
        labels:
          severity: warning
        annotations:
          summary: "A thread of {{ $labels.instance }} has finished no turn for {{ $value }} s"
          description: "Search the node's log for 'has finished no turn', which names what the thread served."
          problems: out_of_service
      - alert: JumpMqConnectionLimit
        expr: jumpmq_problems{kind="connection_limit"} > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "Node {{ $labels.instance }} refuses new connections"
          description: "It has reached connection_max, or the limit on open files. 'jumpmq problems' says which. Look for an application that leaks connections."
          problems: connection_limit
      - alert: JumpMqHeapFilling
        expr: max by (job, instance) (jumpmq_problems{kind="memory_alarm", severity="warning"}) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Queues, bindings or other objects are filling the heap of {{ $labels.instance }}"
          description: "The node will refuse new ones. 'jumpmq problems' names the largest group. Look for an application that leaks them."
          problems: memory_alarm
      - alert: JumpMqHeapFull
        expr: max by (job, instance) (jumpmq_problems{kind="memory_alarm", severity="critical"}) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The heap of {{ $labels.instance }} is full, so new queues and bindings are refused"
          description: "'jumpmq problems' names the largest group of objects. Delete the unused ones, or raise the heap."
          problems: memory_alarm
      - alert: JumpMqDeadLettersHaveNoConsumer
        expr: max by (job, vhost, queue) (jumpmq_queue_problem{kind="no_consumers", severity="warning"})
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Queue {{ $labels.queue }} in {{ $labels.vhost }} keeps dead letters, and has no consumer"
          description: "'jumpmq queues peek {{ $labels.queue }} --vhost {{ $labels.vhost }}' shows the oldest. Find out why it failed, and redrive it."
          problems: no_consumers
      - alert: JumpMqDiskIsLow
        expr: |
          predict_linear(rabbitmq_disk_space_available_bytes[10m], 1800) < rabbitmq_disk_space_available_limit_bytes
            or rabbitmq_disk_space_available_bytes < rabbitmq_disk_space_available_limit_bytes + clamp_max(rabbitmq_disk_space_available_limit_bytes, 2 ^ 30)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The disk of {{ $labels.instance }} will soon reach disk_free_limit"
          description: "Publishers are blocked then. Consume the longest queues, or free disk space."
          problems: disk_low
      - alert: JumpMqCertificateExpires
        expr: max by (job, instance) (jumpmq_problems{kind="certificate_expiring", severity="warning"}) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires within 14 days"
          description: "'jumpmq problems' names its file. Replace it with a renewed one."
          problems: certificate_expiring
      - alert: JumpMqCertificateHasExpired
        expr: max by (job, instance) (jumpmq_problems{kind="certificate_expiring", severity="critical"}) > 0
        labels:
          severity: critical
        annotations:
          summary: "A certificate of {{ $labels.instance }} has expired"
          description: "New connections fail. 'jumpmq problems' names its file. Replace it with a renewed one."
          problems: certificate_expiring
      - alert: JumpMqClockDiffers
        expr: abs(jumpmq_system_time_seconds - timestamp(jumpmq_system_time_seconds)) > 5
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The clock of {{ $labels.instance }} is {{ $value | humanizeDuration }} from that of Prometheus"
          description: "After a failover, TTLs and delays are wrong by the difference between the nodes. Synchronize the clocks."
          problems: clock_differs
  - name: jumpmq-cluster
    rules:
      - alert: JumpMqFormerNode
        expr: jumpmq_problems{kind="former_node"} > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} refuses a node from before the cluster's recovery"
          description: "That node may have messages that the cluster lacks. 'jumpmq problems' gives its address, and says how to get them."
          problems: former_node
      - alert: JumpMqTargetDown
        # Matches JumpMQ in a job of any name, for a day after its last scrape.
        expr: up == 0 and on (job, instance) last_over_time(jumpmq_cluster_members[1d])
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}"
          description: "The process is down, or its metrics port is unreachable. Check its log."
          problems: node_unanswered
      - alert: JumpMqNodeUnreachable
        expr: min by (job, member) (jumpmq_cluster_member_reachable unless on (job, instance) jumpmq_cluster_quorum == 0) == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "Node {{ $labels.member }} is unreachable"
          description: "Its classic queues are down. Start it or repair the network; 'jumpmq cluster status' shows each node's state."
          problems: node_absent
      - alert: JumpMqNoQuorum
        expr: jumpmq_cluster_quorum == 0 unless on (job, instance) jumpmq_router_cut_off == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Node {{ $labels.instance }} has no quorum"
          description: "It cannot declare anything, and its queues cannot fail over. Start a majority of the nodes, or repair the network."
      - alert: JumpMqCatalogStopped
        expr: jumpmq_cluster_alarms > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Node {{ $labels.instance }} has stopped following the cluster's log"
          description: "'jumpmq cluster status' and the node's log give the cause."
      - alert: JumpMqCatalogLags
        # Targets are scraped at different times, so this compares with the index of a minute ago.
        expr: jumpmq_cluster_applied_index < on (job) group_left max by (job) (min_over_time(jumpmq_cluster_applied_index[1m]))
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} lacks catalog changes that are over a minute old"
          description: "It uses outdated users, permissions and bindings. 'jumpmq cluster status' and 'jumpmq router list' show the lag."
      - alert: JumpMqNodeLeftDrained
        expr: jumpmq_cluster_drained == 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.instance }} has been drained for an hour"
          description: "It serves no clients. Run 'jumpmq ctl revive' on it when the maintenance is over."
          problems: out_of_service
  - name: jumpmq-rings
    rules:
      - alert: JumpMqRingKeysDown
        expr: max by (job, vhost, exchange) (jumpmq_ring_down_ratio unless on (job, instance) jumpmq_cluster_quorum == 0) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value | humanizePercentage }} of the keys of exchange {{ $labels.exchange }} in {{ $labels.vhost }} go to queues that are down"
          description: "Their messages are nacked, or dropped if published without confirms. 'jumpmq ring show {{ $labels.exchange }} --vhost {{ $labels.vhost }}' names the queues: start their node, or set their weights to 0."
          problems: queues_down
      - alert: JumpMqRingIsEmpty
        expr: sum by (job, vhost, exchange) (increase(jumpmq_ring_unroutable_total[5m])) > 0
        labels:
          severity: critical
        annotations:
          summary: "Exchange {{ $labels.exchange }} in {{ $labels.vhost }} gets messages and nothing is bound to it"
          description: "They are dropped, or returned where they are mandatory. Bind a queue, or give it an alternate exchange."
          problems: unroutable
      - alert: JumpMqRingQueueIsAbandoned
        expr: |
          max by (job, vhost, exchange, queue) (jumpmq_ring_unserved_messages) > 0
            and on (job, vhost, exchange) sum by (job, vhost, exchange) (jumpmq_ring_served_queues) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Queue {{ $labels.queue }} of exchange {{ $labels.exchange }} in {{ $labels.vhost }} has {{ $value | humanize }} messages and no consumer"
          description: "Start its consumer, or move its messages to the other queues with 'jumpmq ring drain {{ $labels.exchange }} {{ $labels.queue }} --move --vhost {{ $labels.vhost }}'."
          problems: abandoned stranded unbound
      - alert: JumpMqRingHasNoConsumers
        expr: |
          sum by (job, vhost, exchange) (jumpmq_ring_unserved_messages) > 0
            unless on (job, vhost, exchange) sum by (job, vhost, exchange) (jumpmq_ring_served_queues) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The queues of exchange {{ $labels.exchange }} in {{ $labels.vhost }} have {{ $value | humanize }} messages and no consumer"
          description: "Start their consumers. 'jumpmq ring show {{ $labels.exchange }} --vhost {{ $labels.vhost }}' lists the queues."
          problems: no_consumers stranded unbound
      - alert: JumpMqOrderedRingTimedOut
        expr: sum by (job, vhost, exchange) (increase(jumpmq_ring_wait_timeouts_total[15m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "Keys of exchange {{ $labels.exchange }} in {{ $labels.vhost }} may have been processed out of order"
          description: "After a ring change, the wait of moved keys for their old queue timed out. The log names that queue: check its consumers."
      - alert: JumpMqKeysSpreadUnevenly
        expr: min by (job, vhost, exchange) (jumpmq_ring_chi_squared_p_value) < 0.000001
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Keys of exchange {{ $labels.exchange }} in {{ $labels.vhost }} are not distributed according to the weights"
          description: "p = {{ $value }}. See 'jumpmq ring show {{ $labels.exchange }} --observed --vhost {{ $labels.vhost }}'; with algorithm rabbitmq this is expected beyond a million keys."
      - alert: JumpMqHotKey
        # Each node and router reports its own share, so this weights them by their traffic.
        expr: |
          sum by (job, vhost, exchange) (
              jumpmq_ring_hottest_key_ratio * on (job, instance, vhost, exchange)
                sum by (job, instance, vhost, exchange) (rate(jumpmq_ring_routed_total[5m])))
            / sum by (job, vhost, exchange) (rate(jumpmq_ring_routed_total[5m])) > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "One key makes {{ $value | humanizePercentage }} of the messages of exchange {{ $labels.exchange }}"
          description: "All of them go to one queue; more queues will not help. 'jumpmq ring show {{ $labels.exchange }} --observed --vhost {{ $labels.vhost }}' names it."
      - alert: JumpMqQueueGetsMoreThanItsShare
        expr: |
          sum by (job, vhost, exchange, destination) (rate(jumpmq_ring_routed_total[15m]))
            / ignoring (destination) group_left sum by (job, vhost, exchange) (rate(jumpmq_ring_routed_total[15m]))
            > 2 * max by (job, vhost, exchange, destination) (jumpmq_ring_expected_ratio)
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.destination }} gets more than twice its share of the messages of exchange {{ $labels.exchange }}"
          description: "Look for hot keys, or give it less weight: 'jumpmq ring preview {{ $labels.exchange }} {{ $labels.destination }}=WEIGHT --vhost {{ $labels.vhost }}' shows which keys would move."
      - alert: JumpMqRingMoved
        expr: max by (job, vhost, exchange) (jumpmq_ring_last_change_moved_ratio > 0.5 and time() - jumpmq_ring_last_change_timestamp_seconds < 300)
        labels:
          severity: info
        annotations:
          summary: "{{ $value | humanizePercentage }} of all keys of exchange {{ $labels.exchange }} have just moved"
          description: "'jumpmq ring history {{ $labels.exchange }} --vhost {{ $labels.vhost }}' shows the change."
  - name: jumpmq-elastic-queues
    rules:
      - alert: JumpMqElasticQueueHasNoMembers
        expr: max by (job, vhost, queue) (jumpmq_queue_problem{kind="no_consumers", severity="critical"})
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Queue {{ $labels.queue }} in {{ $labels.vhost }} has ready messages and no consumer"
          description: "Start its consumers."
          problems: no_consumers
      - alert: JumpMqConsumerHasNoPrefetchLimit
        expr: max by (job, vhost, queue) (jumpmq_elastic_prefetched_without_limit_messages) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A consumer of queue {{ $labels.queue }} in {{ $labels.vhost }} has no prefetch limit, and delays {{ $value | humanize }} messages"
          description: "No other consumer can get them. 'jumpmq queues members {{ $labels.queue }} --vhost {{ $labels.vhost }}' names it: set a prefetch limit, and close its connection if it hangs."
          problems: no_prefetch_limit
      - alert: JumpMqConsumerPrefetchesTooMuch
        expr: max by (job, vhost, queue) (jumpmq_elastic_high_prefetch) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Consumers of queue {{ $labels.queue }} in {{ $labels.vhost }} are idle, because another has prefetched their messages"
          description: "'jumpmq queues members {{ $labels.queue }} --vhost {{ $labels.vhost }}' names it: lower the prefetch limit."
          problems: high_prefetch
      - alert: JumpMqMemberFails
        expr: max by (job, vhost, queue) (jumpmq_elastic_failing_member) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A member of queue {{ $labels.queue }} in {{ $labels.vhost }} fails every message, while others succeed"
          description: "'jumpmq queues members {{ $labels.queue }} --vhost {{ $labels.vhost }}' names it: repair or stop its consumer."
          problems: failing_member
      - alert: JumpMqManyMessagesFail
        expr: max by (job, vhost, queue) (jumpmq_elastic_frequent_failures) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "At least a quarter of the messages of queue {{ $labels.queue }} in {{ $labels.vhost }} fail at their first attempt"
          description: "Check the consumers and the service behind them. 'jumpmq queues stuck {{ $labels.queue }} --vhost {{ $labels.vhost }}' shows how the keys fail."
          problems: frequent_failures
      - alert: JumpMqAllKeysFail
        expr: max by (job, vhost, queue) (jumpmq_elastic_outage_seconds) > 120
        labels:
          severity: critical
        annotations:
          summary: "All keys of queue {{ $labels.queue }} in {{ $labels.vhost }} have failed for {{ $value | humanizeDuration }}"
          description: "Check the service behind its consumers. 'jumpmq queues stuck {{ $labels.queue }} --vhost {{ $labels.vhost }}' shows how the keys fail."
          problems: outage
      - alert: JumpMqQueueDropsMessages
        expr: max by (job, vhost, queue) (jumpmq_queue_given_up_dropped_messages) > 0
        labels:
          severity: critical
        annotations:
          summary: "Queue {{ $labels.queue }} in {{ $labels.vhost }} has dropped {{ $value | humanize }} failed messages"
          description: "They were rejected or reached the delivery limit, and no dead-letter queue has them. 'jumpmq problems' names the reason and the remedy. 'jumpmq queues pause {{ $labels.queue }} --all --vhost {{ $labels.vhost }}' stops the loss meanwhile."
          problems: dropping
      - alert: JumpMqQueueDeadLettersMessages
        expr: |
          max by (job, vhost, queue) (jumpmq_queue_given_up_messages) > 0
            unless max by (job, vhost, queue) (jumpmq_queue_given_up_dropped_messages) > 0
        labels:
          severity: warning
        annotations:
          summary: "Queue {{ $labels.queue }} in {{ $labels.vhost }} has dead-lettered {{ $value | humanize }} failed messages, a large share"
          description: "They were rejected or reached the delivery limit. 'jumpmq problems' names the reason and the remedy. 'jumpmq queues pause {{ $labels.queue }} --all --vhost {{ $labels.vhost }}' keeps further messages in the queue meanwhile."
          problems: dead_lettering
      - alert: JumpMqOutagesRecur
        expr: sum by (job, vhost, queue) (increase(jumpmq_elastic_outages_total[30m])) >= 3
        labels:
          severity: warning
        annotations:
          summary: "Queue {{ $labels.queue }} in {{ $labels.vhost }} keeps recovering from outages"
          description: "The service behind its consumers fails again and again. The backlog may overload it: lower the consumers' prefetch or number."
      - alert: JumpMqDeliveriesTimeOut
        expr: sum by (job, vhost, queue) (increase(jumpmq_elastic_timeouts_total[15m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "Deliveries of queue {{ $labels.queue }} in {{ $labels.vhost }} have exceeded the consumer timeout"
          description: "A handler hangs, or x-consumer-timeout is too short. The log category elastic names the keys."
      - alert: JumpMqQueueIsPaused
        expr: max by (job, vhost, queue) (jumpmq_queue_paused_seconds) > 3600
        labels:
          severity: info
        annotations:
          summary: "Queue {{ $labels.queue }} in {{ $labels.vhost }} has been paused for {{ $value | humanizeDuration }}"
          description: "It delivers nothing, and its backlog grows. 'jumpmq queues resume {{ $labels.queue }} --all --vhost {{ $labels.vhost }}' resumes it."
          problems: paused
      - alert: JumpMqMembersFlap
        expr: sum by (job, vhost, queue) (changes(jumpmq_elastic_buckets_moved_total[10m])) > 2
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "Keys of queue {{ $labels.queue }} in {{ $labels.vhost }} have kept moving for half an hour"
          description: "A consumer may be restarting in a loop. The log category elastic names each change of members. With x-balance=load, hot keys may keep changing."
      - alert: JumpMqHandOverWaits
        expr: max by (job, vhost, queue) (jumpmq_elastic_longest_wait_seconds) > 120
        labels:
          severity: warning
        annotations:
          summary: "A hand-over in queue {{ $labels.queue }} in {{ $labels.vhost }} has waited {{ $value | humanizeDuration }}"
          description: "Its keys get no deliveries until their holder settles its messages. 'jumpmq queues members {{ $labels.queue }} --vhost {{ $labels.vhost }}' names the holder: close its connection if it is stuck."
      - alert: JumpMqKeyIsStuck
        expr: max by (job, vhost, queue) (jumpmq_stuck_oldest_seconds) > 600
        labels:
          severity: warning
        annotations:
          summary: "A key of queue {{ $labels.queue }} in {{ $labels.vhost }} has been stuck for {{ $value | humanizeDuration }}"
          description: "Its message hangs or keeps failing, or it is paused. 'jumpmq queues stuck {{ $labels.queue }} --vhost {{ $labels.vhost }}' names the key, and 'jumpmq problems' has the next step."
          problems: stuck_keys hanging
      - alert: JumpMqElasticQueueSkewed
        expr: max by (job, vhost, queue) (jumpmq_elastic_skewed) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Nearly all messages of queue {{ $labels.queue }} in {{ $labels.vhost }} fall into one bucket"
          description: "One consumer gets them all. Check that publishers set the key; jumpmq_elastic_messages_without_key_total counts messages that have none."
      - alert: JumpMqQueueIsBehind
        expr: max by (job, vhost, queue) (jumpmq_queue_problem{kind="behind", severity="warning"})
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Messages of queue {{ $labels.queue }} in {{ $labels.vhost }} wait too long, and its backlog does not shrink"
          description: "'jumpmq problems' names a late message and the next step."
          problems: behind
      - alert: JumpMqMemberFallsBehind
        expr: |
          max by (job, vhost, queue) (jumpmq_elastic_largest_backlog_messages) > 10000
            unless max by (job, vhost, queue) (jumpmq_elastic_outage + jumpmq_queue_paused) > 0
            unless max by (job, vhost, queue) (jumpmq_elastic_limited) > 0
            unless max by (job, vhost, queue) (jumpmq_elastic_within_expected_wait) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "A member of queue {{ $labels.queue }} in {{ $labels.vhost }} has {{ $value | humanize }} ready messages"
          description: "'jumpmq queues members {{ $labels.queue }} --vhost {{ $labels.vhost }}' names the member, the cause and the remedy."
          problems: needs_consumers hot_key slow_member busy_member flood
  - name: jumpmq-replication
    rules:
      - alert: JumpMqQuorumQueuesDown
        expr: |
          max by (job) (jumpmq_replication_leaderless_queues unless on (job, instance) jumpmq_cluster_quorum == 0) > 0
            or max by (job) (jumpmq_replication_below_minimum_queues unless on (job, instance) jumpmq_cluster_quorum == 0) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} quorum queues have no leader, or too few replicas in sync"
          description: "They confirm nothing. 'jumpmq problems' names them and their virtual hosts: start a node that is in sync."
          problems: queues_down
      - alert: JumpMqQueuesUnderReplicated
        expr: max by (job) (jumpmq_replication_under_replicated_queues unless on (job, instance) jumpmq_cluster_quorum == 0) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} quorum queues have fewer replicas in sync than requested"
          description: "Another failure may take them down. 'jumpmq ctl list_queues --vhost VHOST name under_replicated' names those of one virtual host: start or replace the missing node."
          problems: under_replicated
      - alert: JumpMqFollowerLags
        # The lag of a dead follower grows forever, but confirms do not wait for it.
        expr: |
          max by (job, follower) (jumpmq_replication_lag_seconds unless on (job, instance, follower)
            label_replace(jumpmq_cluster_member_reachable == 0, "follower", "$1", "member", "(.*)")) > 0.25
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Replicas on {{ $labels.follower }} are {{ $value | humanizeDuration }} behind their leaders"
          description: "Confirms wait for the slowest replica in sync. Check that node's disk and network."
      - alert: JumpMqFollowersFlap
        expr: sum by (job) (changes(jumpmq_replication_removals_total[30m])) > 5
        labels:
          severity: warning
        annotations:
          summary: "Followers keep falling out of sync"
          description: "A node is slow or its network is unstable. jumpmq_replication_lag_seconds shows which."
      - alert: JumpMqRecordsHealed
        expr: increase(jumpmq_replication_healed_records_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has restored damaged messages from other replicas"
          description: "No message was lost, but its disk may be failing. Check it, or replace the node."
  - name: jumpmq-node
    rules:
      - alert: JumpMqPublishersWait
        expr: rabbitmq_alarms_memory_used_watermark == 1 or rabbitmq_alarms_free_disk_space_watermark == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Publishers to {{ $labels.instance }} are blocked by a memory or disk alarm"
          description: "Most consumers continue. Add consumers, memory or disk space; 'jumpmq ctl status' shows which alarm is set."
          problems: memory_alarm disk_alarm
      - alert: JumpMqMessagesDropped
        # The reasons left out follow from rules and actions that users have chosen.
        expr: increase(jumpmq_messages_dropped_total{reason!~"unroutable|expired|maxlen|rejected|delivery_limit|duplicate|purged|queue_deleted|shutdown"}[5m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has dropped about {{ $value | humanize }} messages in 5 minutes: {{ $labels.reason }}"
          description: "A failure or a misconfiguration is the cause. The node's log explains the reason."
      - alert: JumpMqMessagesDropped
        # Of the unroutable messages, those that a ring has sent to an exchange are lost by mistake.
        expr: sum by (job, vhost, exchange) (increase(jumpmq_ring_dropped_messages_total[5m])) > 0
        labels:
          severity: critical
          reason: unroutable
        annotations:
          summary: "About {{ $value | humanize }} messages of the ring {{ $labels.exchange }} in {{ $labels.vhost }} were dropped in 5 minutes"
          description: "One of its destinations is an exchange that leads them to no queue. 'jumpmq ring show {{ $labels.exchange }} --vhost {{ $labels.vhost }}' names it: bind a queue to it, or unbind it from the ring."
          problems: unroutable
      - alert: JumpMqStoreFailed
        expr: jumpmq_store_failed == 1
        labels:
          severity: critical
        annotations:
          summary: "The disk of {{ $labels.instance }} has failed, so no messages are confirmed"
          description: "Confirmed messages are on the disk. Restart the node once the disk is repaired. 'jumpmq server' exits on this failure, which raises JumpMqTargetDown."
      - alert: JumpMqDamagedMessages
        # A quorum queue has time to restore them from another replica.
        expr: jumpmq_store_damaged_messages > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} cannot read {{ $value }} stored messages"
          description: "Its disk may be failing. The node's log names the files; see 'jumpmq store check'."
      - alert: JumpMqFlushesAreSlow
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(jumpmq_store_flush_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "One in a hundred flushes of {{ $labels.instance }} takes {{ $value | humanizeDuration }}"
          description: "Confirms of persistent messages wait for these flushes. Look for other load on the disk; jumpmq_store_unflushed_bytes shows the backlog."
      - alert: JumpMqLoopIsBusy
        expr: rate(jumpmq_loop_busy_seconds_total[5m]) > 0.95
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Loop {{ $labels.loop }} of {{ $labels.instance }} takes a whole processor"
          description: "Its queues and connections cannot go faster. Spread the load over more queues and connections, or give the node more processors."
  - name: jumpmq-shovels
    rules:
      - alert: JumpMqShovelStopped
        expr: max by (job, vhost, shovel) (jumpmq_shovel_running) == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "Shovel {{ $labels.shovel }} in {{ $labels.vhost }} does not run"
          description: "Its messages stay at the source. 'jumpmq ctl shovel_status --vhost {{ $labels.vhost }}' shows the reason."
          problems: shovel_stopped
  - name: jumpmq-routers
    rules:
      - alert: JumpMqRouterIsCutOff
        expr: jumpmq_router_cut_off == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Router {{ $labels.instance }} reaches no node with quorum, and blocks its publishers"
          description: "The router's log has the last failure. It recovers by itself once it reaches the cluster port of such a node."
      - alert: JumpMqRoutersAreDown
        expr: max by (job) (jumpmq_routers{state="down"} unless on (job, instance) jumpmq_cluster_quorum == 0) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} routers do not answer"
          description: "'jumpmq router list' names them. The cluster forgets a router ten minutes after it went down."

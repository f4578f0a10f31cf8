package io.jumpmq.broker.queue;

import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.backlog.Gate;
import io.jumpmq.broker.queue.backlog.QueueOutput;
import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.dedup.Deduplication;
import io.jumpmq.broker.queue.delivery.Consumers;
import io.jumpmq.broker.queue.delivery.Deliveries;
import io.jumpmq.broker.queue.delivery.DeliveryControl;
import io.jumpmq.broker.queue.delivery.DeliveryMemory;
import io.jumpmq.broker.queue.delivery.Feed;
import io.jumpmq.broker.queue.delivery.Relays;
import io.jumpmq.broker.queue.delivery.UnackedMessages;
import io.jumpmq.broker.queue.forward.DeadLettering;
import io.jumpmq.broker.queue.forward.Forwarding;
import io.jumpmq.broker.queue.retry.Retries;
import io.jumpmq.broker.queue.stats.QueueCounters;

/** The parts of one queue, as {@link QueueAssembly} has connected them. */
record QueueParts(
        QueueOutput output,
        QueueCounters counters,
        UnackedMessages unacked,
        QueueStorage storage,
        Forwarding forwarding,
        DeadLettering deadLetters,
        Backlog ready,
        Gate gate,
        Feed feed,
        DeliveryControl control,
        Consumers consumers,
        Retries retries,
        Relays relays,
        HangDetector overdue,
        DeliveryMemory deliveryMemory,
        Deliveries deliveries,
        Deduplication window,
        Lease lease,
        QueuePause pause,
        BackOffs backOffs,
        QueueStatistics statistics) {}

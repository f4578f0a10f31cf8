package io.jumpmq.broker.queue.elastic.diagnosis;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.delivery.UnackedMessages;
import io.jumpmq.broker.queue.elastic.balancing.Interruptions;
import io.jumpmq.broker.queue.elastic.balancing.Interruptions.Phase;
import io.jumpmq.broker.queue.elastic.keys.KeySpread;
import io.jumpmq.broker.queue.elastic.lines.Buckets;
import io.jumpmq.broker.queue.elastic.members.ElasticMember;
import io.jumpmq.broker.queue.elastic.members.ElasticMembers;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.metrics.QueueEvent;
import io.jumpmq.metrics.QueueEvent.ConsumerWarning;
import io.jumpmq.metrics.QueueEvent.ConsumerWarning.Kind;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Finds the members of an elastic queue whose consumers limit its throughput, because they share a member id or wait to
 * acknowledge in batches. It compares periodic samples, and produces warnings for operators.
 */
public final class ConsumerReview {
    /**
     * A condition must hold in this many samples in a row, so that a rolling restart or a short pause causes no
     * warning.
     */
    private static final int SAMPLES = 5;

    /**
     * A consumer that settles all its deliveries more than this many times between two samples is not waiting to fill a
     * batch.
     */
    private static final int MAX_ROUNDS = 4;

    private final Buckets buckets;
    private final ElasticMembers members;
    private final Interruptions interruptions;
    private final Consumer<QueueEvent> events;
    private final Map<Kind, Long> quietUntilMillis = new EnumMap<>(Kind.class);
    private Map<QueueConsumer, Integer> deliveredBefore = Map.of();
    private Map<ConsumerWarning, Integer> streaks = Map.of();
    private volatile List<ConsumerWarning> warnings = List.of();

    /** Whether a member acknowledged each message by itself, in the last sample in which any had acknowledged. */
    private boolean lastAcknowledgedEach;

    public ConsumerReview(
            Buckets buckets, ElasticMembers members, Interruptions interruptions, Consumer<QueueEvent> events) {
        this.interruptions = interruptions;
        this.buckets = buckets;
        this.members = members;
        this.events = events;
    }

    /** The current warnings, at most one of each kind. Any thread may call it. */
    public List<ConsumerWarning> warnings() {
        return warnings;
    }

    /**
     * Takes a sample; to be called every few seconds.
     *
     * @param waitsAsExpected whether messages wait no longer than the user expects, so that batches do no harm
     */
    public void sample(UnackedMessages unacked, boolean waitsAsExpected, long nowMillis) {
        Map<ConsumerWarning, Integer> before = streaks;
        Map<Kind, ConsumerWarning> lasting = new EnumMap<>(Kind.class);
        streaks = new HashMap<>();
        for (ConsumerWarning suspicion : suspicions(unacked)) {
            int streak = before.getOrDefault(suspicion, 0) + 1;
            streaks.put(suspicion, streak);
            if (streak >= SAMPLES && !(waitsAsExpected && suspicion.kind() == Kind.BATCH_ACKNOWLEDGEMENT)) {
                lasting.putIfAbsent(suspicion.kind(), suspicion);
            }
        }
        warnings = List.copyOf(lasting.values());
        for (ConsumerWarning warning : warnings) {
            if (nowMillis >= quietUntilMillis.getOrDefault(warning.kind(), Long.MIN_VALUE)) {
                quietUntilMillis.put(warning.kind(), nowMillis + KeySpread.WARNING_INTERVAL_MILLIS);
                events.accept(warning);
            }
        }
    }

    private List<ConsumerWarning> suspicions(UnackedMessages unacked) {
        List<ConsumerWarning> found = new ArrayList<>();
        Map<QueueConsumer, Integer> delivered = new HashMap<>();
        Map<QueueConsumer, String> batching = new HashMap<>();
        boolean anyAcknowledgesEach = members.present().stream()
                .anyMatch(member -> member.profile().pattern().acknowledgesEachMessage());
        if (members.present().stream()
                .anyMatch(member -> member.profile().pattern().hasAcknowledged())) {
            lastAcknowledgedEach = anyAcknowledgesEach;
        }
        for (ElasticMember member : members.present()) {
            QueueConsumer active = member.active();
            if (active == null) {
                continue;
            }
            delivered.put(active, active.delivered());
            if (member.consumers().size() > 1 && member.consumers().get(1).priority() == active.priority()) {
                found.add(new ConsumerWarning(Kind.SHARED_MEMBER_ID, member.id()));
            }
            // A member that has acknowledged nothing yet probably runs the same program as the others.
            boolean acknowledgesEach = member.profile().pattern().hasAcknowledged()
                    ? member.profile().pattern().acknowledgesEachMessage()
                    : anyAcknowledgesEach;
            if (!acknowledgesEach && mayAwaitBatch(active)) {
                batching.put(active, member.id());
            }
        }
        deliveredBefore = delivered;
        // In an outage no consumer acknowledges, and in a pause or at a limit the queue itself withholds the batch.
        if (!batching.isEmpty() && (interruptions.phase() == Phase.NONE || interruptions.phase() == Phase.RECOVERY)) {
            batching.keySet().removeAll(unacked.extendedConsumers());
            unacked.entries().filter(this::rulesOutBatches).forEach(entry -> batching.remove(entry.consumer()));
            buckets.forEach(bucket -> {
                String member = bucket.count() > 0 ? batching.remove(bucket.holder()) : null;
                if (member != null) {
                    found.add(new ConsumerWarning(Kind.BATCH_ACKNOWLEDGEMENT, member));
                }
            });
        }
        return found;
    }

    /**
     * Whether a delivery shows that its consumer does not acknowledge in batches. That is so if the consumer has
     * acknowledged a later one, because a batch would have included this delivery. It is also so if the consumer has
     * acknowledged nothing, and got the message from a predecessor that acknowledged each message: it is probably the
     * same program after a restart.
     */
    private boolean rulesOutBatches(QueueEntry entry) {
        ElasticMember holder = ElasticMember.of(entry.consumer());
        return holder != null
                && (holder.profile().pattern().hasAcknowledged()
                        ? ElasticMember.isPassed(entry)
                        : lastAcknowledgedEach && entry.redelivered());
    }

    /**
     * Whether a consumer seems to wait for more messages before it acknowledges a batch. That is so if it holds
     * deliveries and could take more, and since the last sample has settled either nothing or only a few whole batches,
     * as it would after a timeout of its own.
     */
    private boolean mayAwaitBatch(QueueConsumer consumer) {
        int held = consumer.unacknowledged();
        int delivered = consumer.delivered() - deliveredBefore.getOrDefault(consumer, 0);
        boolean hasCapacity = consumer.hasRoom() && (!consumer.needsCredit() || consumer.credit() > 0);
        return hasCapacity && held > 0 && delivered % held == 0 && delivered / held <= MAX_ROUNDS;
    }
}

package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import io.jumpmq.broker.leader.QueueMailbox.Hold;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.log.MessageLog;
import io.jumpmq.broker.queue.port.ConsumerExit;
import io.jumpmq.broker.queue.port.LeaderPort;
import io.jumpmq.broker.queue.port.Origin;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.runtime.QueueContext;
import io.jumpmq.broker.runtime.TransferLimits;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Registers origins with a local queue, including their consumers, unsettled deliveries and stamps: see {@link
 * LeaderPort#resume}. It runs on the queue's loop.
 *
 * <p>A leader that succeeds another one postpones all its work until the origins have resumed, and then applies their
 * resumptions as one group. So no message that a consumer still holds is delivered, expires or counts against a length
 * limit meanwhile. Later resumptions are applied singly.
 */
final class Resumptions {
    /**
     * A resumed consumer that is about to be added to the queue. Its new consumer number will be stored in {@code
     * numbers} at {@code index}, for the answer to its resumption.
     */
    private record Joining(
            Resumption.Consumer resumed, LocalConsumer consumer, List<Long> numbers, int index, boolean hasClaims) {}

    /**
     * After a hand-over, one leader has served several consumers, but only the last can still hold deliveries. One with automatic
     * acknowledgement hands over only to a higher priority.
     */
    private static final Comparator<Joining> LAST_SERVED = Comparator.<Joining>comparingLong(
                    one -> one.resumed.servedEpoch())
            .thenComparing(Joining::hasClaims)
            .thenComparingInt(one -> one.resumed.terms().priority())
            .thenComparing(one -> one.resumed.terms().noAck());

    private final QueueContext context;
    private final QueueRecord queue;
    private final Loop loop;
    private final QueueMailbox mailbox;
    private final MessageLog log;
    private final MessageQueue core;
    private final LocalConsumers consumers;
    private final Stamps stamps;
    private final ResumptionRoll roll;

    /** The unanswered resumptions, by origin id. */
    private final Map<Long, PendingResumption> pending = new LinkedHashMap<>(0);

    private boolean isStarted;
    private boolean isCollecting;

    /** The answer to all resumptions once the queue has resigned or been deleted; null until then. */
    private @Nullable QueueReply<Resumed> refusal;

    Resumptions(LeaderContext leader, MessageLog log, MessageQueue core, LocalConsumers consumers, Stamps stamps) {
        this.context = leader.node();
        this.queue = leader.queue();
        this.loop = leader.loop();
        this.mailbox = leader.mailbox();
        this.log = log;
        this.core = core;
        this.consumers = consumers;
        this.stamps = stamps;
        this.roll = new ResumptionRoll(leader);
    }

    /**
     * Starts to process resumptions, once the queue has recovered its messages. The queue's work waits for them if
     * another leader served its consumers before.
     */
    void start(long firstPosition) {
        ReplicaSet set = queue.replicas();
        isStarted = true;
        if (set != null && (set.epoch() > Math.max(1, set.restartEpoch()) || firstPosition > set.firstPosition())) {
            isCollecting = true;
            mailbox.hold(Hold.RESUMPTIONS);
            roll.whenComplete(() -> {
                isCollecting = false;
                apply(List.copyOf(pending.values()));
                mailbox.release(Hold.RESUMPTIONS);
            });
        }
        List.copyOf(pending.values()).forEach(this::read);
    }

    void add(PendingResumption resumption) {
        if (refusal != null) {
            resumption.answer(refusal);
            return;
        }
        long origin = resumption.resumption.origin().id();
        discard(origin);
        pending.put(origin, resumption);
        if (isStarted) {
            read(resumption);
        }
    }

    /** See {@link QueueLeader#laneLost}. */
    void laneLost(long origin) {
        if (!isStarted || isCollecting) {
            discard(origin);
        }
    }

    private void discard(long origin) {
        PendingResumption obsolete = pending.remove(origin);
        if (obsolete != null) {
            obsolete.answer(new QueueReply.NotLeader<>());
            roll.remove(obsolete.resumption.origin());
        }
    }

    private void read(PendingResumption resumption) {
        Origin origin = resumption.resumption.origin();
        TransferLimits limits = context.queues().placement().limits();
        resumption.read(log, limits, stamps.needsLog(origin) ? core.nextPosition() : 0, () -> {
            if (isCollecting) {
                roll.resumed(resumption.resumption);
            } else {
                mailbox.run(() -> {
                    apply(List.of(resumption));
                    // Deferred, because the last resumption triggers the waiting actions, which may make this leader
                    // resign.
                    loop.send(loop, roll::resumed, resumption.resumption);
                });
            }
        });
    }

    /** See {@link QueueLeader#ignoreNamedLoops}. */
    void ignoreNamedLoops() {
        roll.ignoreNamedLoops();
    }

    /** See {@link QueueLeader#whenResumed}. */
    void whenResumed(Runnable action) {
        if (refusal == null) {
            roll.whenComplete(action);
        }
    }

    /** Gives this answer to the waiting resumptions and all later ones. */
    void refuse(QueueReply<Resumed> reply) {
        refusal = reply;
        roll.cancel();
        pending.values().forEach(resumption -> resumption.answer(reply));
        pending.clear();
    }

    /** Applies the resumptions that are ready. Their answers precede all deliveries. */
    private void apply(List<PendingResumption> candidates) {
        List<PendingResumption> group =
                candidates.stream().filter(PendingResumption::isReady).toList();
        ReplicaSet set = queue.replicas();
        Claims claims = new Claims(core.claims(), consumers, oldestEpoch(set), group);
        List<Joining> joining = new ArrayList<>();
        Map<PendingResumption, List<Long>> numbers = new LinkedHashMap<>();
        for (PendingResumption one : group) {
            pending.remove(one.resumption.origin().id());
            stamps.resume(one.history);
            numbers.put(one, reattach(one, joining));
        }
        join(joining);
        numbers.forEach((one, own) -> one.answer(new QueueReply.Answered<>(new Resumed(
                set == null ? 0 : set.epoch(), core.nextPosition(), List.copyOf(own), claims.grant(one, own)))));
        for (PendingResumption one : group) {
            Resumption.Replaced replaced = one.resumption.replaced();
            if (!replaced.equals(Resumption.Replaced.NOTHING)) {
                core.settle(Settlement.RELEASE, claims.outstanding(replaced), loop.nowMillis());
                consumers.close(replaced.consumers(), List.of(), ConsumerExit.INTERRUPTED, () -> {});
            }
        }
        core.tick(loop.nowMillis());
    }

    /**
     * The oldest leader epoch whose unsettled deliveries may be claimed. After a restart, the queue may reuse
     * positions, which makes claims from before the restart invalid. Until the catalog has recorded this node's start,
     * the epoch of that restart is unknown, so no claim is valid.
     */
    private long oldestEpoch(@Nullable ReplicaSet set) {
        return set != null && set.leader().equals(context.incarnation()) ? set.restartEpoch() : Long.MAX_VALUE;
    }

    /**
     * Returns the numbers of a resumption's consumers. Those that are suspended at this leader are reattached; the others
     * are created and added to {@code joining}, and get their numbers when they {@link #join}.
     */
    private List<Long> reattach(PendingResumption one, List<Joining> joining) {
        List<Long> numbers = new ArrayList<>();
        Set<Integer> claiming =
                one.resumption.claims().stream().map(Resumption.Claim::consumer).collect(Collectors.toSet());
        for (Resumption.Consumer resumed : one.resumption.consumers()) {
            long number = consumers.replace(resumed.replaces(), one.from, resumed);
            if (number == Resumed.REFUSED) {
                LocalConsumer consumer = new LocalConsumer(loop, one.from, resumed.terms(), resumed.subscriber());
                if (resumed.servedEpoch() >= 0) {
                    consumer.consumer().noteServedByEarlierLeader();
                }
                joining.add(new Joining(resumed, consumer, numbers, numbers.size(), claiming.contains(numbers.size())));
            }
            numbers.add(number);
        }
        return numbers;
    }

    /**
     * Adds the resumed consumers in the order in which they first subscribed. The one that was served last joins first,
     * so that it stays the single active or the exclusive consumer.
     */
    private void join(List<Joining> joining) {
        joining.sort(Comparator.comparingLong(one -> one.resumed.subscribedMillis()));
        joining.stream()
                .filter(one -> one.resumed.servedEpoch() >= 0)
                .max(LAST_SERVED)
                .ifPresent(served -> {
                    joining.remove(served);
                    joining.add(0, served);
                });
        joining.forEach(one -> one.numbers.set(one.index, consumers.join(one.consumer)));
    }
}

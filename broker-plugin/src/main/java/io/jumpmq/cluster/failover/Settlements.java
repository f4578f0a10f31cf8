package io.jumpmq.cluster.failover;

import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.DeliveryRequest;
import io.jumpmq.broker.queue.port.LeaderPort;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.UnackedDeliveries;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the deliveries that one loop has received from one queue, until their settlements are safe. The loop learns
 * that they are from a <i>checkpoint</i>: a request that the leader answers once all that the loop sent before is safe.
 *
 * <p>A delivery is identified by an <i>attempt</i> number, and has two of them. The one that the client's session sees
 * is assigned here, and survives failovers. The other belongs to the current leader, which assigns it when it delivers
 * the message, or when it grants this loop's claim to the delivery in a resumption.
 */
final class Settlements {
    private static final byte[] EMPTY = {};

    /**
     * A checkpoint is requested after this many settlements, so that few of a fast consumer's settlements are kept in
     * memory.
     */
    private static final int CHECKPOINT_SETTLEMENTS = 4_096;

    /** The state of a delivery, without its message. */
    static final class Held {
        private final long position;
        private final int bucket;
        private int attempt;

        /** The consumer whose prefetch limit it counts against. */
        private @Nullable FailoverConsumer consumer;

        /** How the client has settled the delivery; null until it does. */
        private @Nullable Settlement how;

        private @Nullable MessageHeader annotation;
        private @Nullable Receiver<Boolean> watcher;

        /** The worker's latest extension, which each new leader must learn of. */
        private @Nullable DeliveryRequest extension;

        /** Whether a leader may have applied its settlement. */
        private boolean wasSent;

        /** Whether a leader has refused the claim to this delivery, so that its settlement is ignored. */
        private boolean isVoid;

        /**
         * Whether the new leader lacks this message. The leader still holds back the message's
         * bucket from other consumers, and settling the delivery only ends that hold.
         */
        private boolean holdsBucketOnly;

        private Held(Delivery delivery, @Nullable FailoverConsumer consumer) {
            this.position = delivery.position();
            this.bucket = delivery.bucket();
            this.attempt = delivery.attempt();
            this.consumer = consumer;
        }
    }

    private final OriginQueue owner;

    /** The deliveries that the client has not settled, by the attempt number that the session sees. */
    private final UnackedDeliveries<Held> unsettled;

    /** The deliveries that the client has settled while there was no leader. */
    private final List<Held> unsent = new ArrayList<>(0);

    /**
     * The deliveries whose acknowledgement or rejection was sent to the leader and waits for a checkpoint, oldest
     * first.
     */
    private final ArrayDeque<Held> unsafe = new ArrayDeque<>(0);

    private long sentCount;
    private boolean isCheckpointDue;

    /**
     * Stands in for the message in the deliveries that are sent with a settlement. A leader reads only their positions
     * and attempt numbers.
     */
    private @Nullable Message stub;

    Settlements(OriginQueue owner) {
        this.owner = owner;
        this.unsettled = new UnackedDeliveries<>(owner.origin.queues.firstNumber());
    }

    long nextNumber() {
        return unsettled.nextTag();
    }

    boolean isEmpty() {
        return unsettled.size() == 0 && unsent.isEmpty() && unsafe.isEmpty();
    }

    /** Records a leader's delivery, and returns a copy with the session's attempt number. */
    Delivery hold(Delivery delivery, @Nullable FailoverConsumer consumer) {
        Message message = delivery.message();
        if (stub == null) {
            stub = new Message("", EMPTY, message.header(), EMPTY);
        }
        int attempt = (int) unsettled.add(new Held(delivery, consumer));
        return new Delivery(
                message,
                delivery.position(),
                attempt,
                delivery.acquiredCount(),
                delivery.deliveryCount(),
                delivery.bucket());
    }

    private long tagOf(Delivery delivery) {
        long last = unsettled.nextTag() - 1;
        return last - Integer.toUnsignedLong((int) last - delivery.attempt());
    }

    private Delivery forLeader(long position, int attempt) {
        return new Delivery(Objects.requireNonNull(stub), position, attempt, 0, 0);
    }

    private Delivery forLeader(Held held) {
        return forLeader(held.position, held.attempt);
    }

    private @Nullable Attachment leader() {
        Attachment leader = owner.attachment();
        return leader != null && leader.servesConsumers() ? leader : null;
    }

    // Calls from the session.

    void annotate(Delivery delivery, MessageHeader header) {
        Held held = unsettled.get(tagOf(delivery));
        if (held == null || held.isVoid) {
            return;
        }
        held.annotation = header;
        Attachment leader = leader();
        if (leader != null) {
            leader.port.annotate(owner.loop, forLeader(held), header);
        }
    }

    /** Sends a {@link WorkerRequest}. A leader that has resigned ignores it, so the next one gets a claim. */
    void request(
            LeaderPort leader,
            Delivery delivery,
            DeliveryRequest request,
            Receiver<QueueReply<DeliveryRequest.Outcome>> answer) {
        long tag = tagOf(delivery);
        Held held = request.endsDelivery() ? unsettled.take(tag) : unsettled.get(tag);
        if (held == null || held.isVoid) {
            owner.loop.send(owner.loop, answer, new QueueReply.Answered<>(DeliveryRequest.Outcome.NOT_HELD));
            return;
        }
        held.extension = request.endsDelivery() ? null : request;
        Attachment attachment = owner.attachment();
        leader.request(owner.loop, forLeader(held), request, reply -> {
            if (request.endsDelivery()
                    && reply instanceof QueueReply.NotLeader<?>
                    && attachment == owner.attachment()) {
                unsettled.putBack(tag, held);
            }
            answer.receive(reply);
        });
    }

    /** Reports whether the delivery's coming settlement has become safe: see {@link QueuePort#watchSettlement}. */
    void watch(Delivery delivery, Receiver<Boolean> safe) {
        Held held = unsettled.get(tagOf(delivery));
        if (held == null) {
            owner.loop.send(owner.loop, safe, false);
        } else {
            held.watcher = safe;
        }
    }

    void settle(Settlement how, Delivery delivery) {
        Attachment leader = leader();
        Held held = settle(leader, how, delivery);
        if (leader != null && held != null) {
            leader.port.settle(owner.loop, how, forLeader(held));
        }
    }

    void settle(Settlement how, List<Delivery> deliveries) {
        Attachment leader = leader();
        List<Delivery> toSend = new ArrayList<>(deliveries.size());
        for (Delivery delivery : deliveries) {
            Held held = settle(leader, how, delivery);
            if (held != null) {
                toSend.add(forLeader(held));
            }
        }
        if (leader != null && !toSend.isEmpty()) {
            leader.port.settle(owner.loop, how, toSend);
        }
    }

    /** Records a settlement. Returns the delivery, or null if the settlement must not be sent to a leader. */
    private @Nullable Held settle(@Nullable Attachment leader, Settlement how, Delivery delivery) {
        boolean isDeferred = how == Settlement.DEFER;
        Held held = isDeferred ? unsettled.get(tagOf(delivery)) : unsettled.take(tagOf(delivery));
        if (held == null) {
            return null;
        }
        // A requeued message keeps counting against its consumer's prefetch limit until a leader has received the
        // requeue. Otherwise a new leader would deliver the next message before the requeued one.
        held.consumer = isDeferred || removes(how) ? null : held.consumer;
        if (isDeferred) {
            return held.isVoid ? null : held;
        }
        held.how = how;
        if (held.isVoid) {
            report(held, false);
            return null;
        } else if (leader == null) {
            unsent.add(held);
            owner.requireLeader();
        } else {
            sent(held, how);
        }
        return held;
    }

    private boolean removes(Settlement how) {
        return how.removesFrom(owner.queue.record().settings());
    }

    /** Forgets the deliveries of a channel that closes, and returns them with the last leader's attempt numbers. */
    List<Delivery> take(List<Delivery> deliveries) {
        List<Delivery> taken = new ArrayList<>(deliveries.size());
        for (Delivery delivery : deliveries) {
            Held held = unsettled.take(tagOf(delivery));
            if (held != null) {
                report(held, false);
                if (!held.isVoid) {
                    taken.add(forLeader(held));
                }
            }
        }
        return taken;
    }

    // Waiting until settlements are safe.

    private void sent(Held held, Settlement how) {
        if (!removes(how) || held.holdsBucketOnly) {
            // A requeue is never sent twice, because its message may have been delivered again. A reject that the
            // queue retries leaves the message in the log, so a transaction has nothing to wait for.
            report(held, how == Settlement.REJECT && !held.holdsBucketOnly);
            return;
        }
        held.wasSent = true;
        unsafe.add(held);
        sentCount++;
        if (held.watcher == null && sentCount % CHECKPOINT_SETTLEMENTS != 0) {
            owner.checkpointSoon();
        } else if (!isCheckpointDue) {
            isCheckpointDue = true;
            // Defer the checkpoint, so that it also covers the remaining settlements of the same transaction.
            owner.loop.send(owner.loop, Settlements::checkpoint, this);
        }
    }

    private void checkpoint() {
        isCheckpointDue = false;
        owner.checkpoint();
    }

    /** How many acknowledgements and rejections without requeue were sent so far. */
    long sentCount() {
        return sentCount;
    }

    /**
     * Reports the first {@code count} acknowledgements and rejections as safe, because a checkpoint has covered them.
     */
    void safe(long count) {
        while (unsafe.size() > sentCount - count) {
            report(unsafe.remove(), true);
        }
    }

    private void report(Held held, boolean isSafe) {
        if (held.watcher != null) {
            owner.loop.send(
                    owner.loop, held.watcher, isSafe || owner.queue.record().isDeleted());
        }
    }

    // A change of leader.

    /** The deliveries that are still unsettled at the attached leader. */
    List<Delivery> atLeader() {
        return toClaim().stream().map(this::forLeader).toList();
    }

    void detached() {
        unsent.addAll(0, unsafe);
        unsafe.clear();
    }

    List<Held> toClaim() {
        List<Held> all = new ArrayList<>(unsent);
        unsettled.forEach((tag, held) -> all.add(held));
        all.removeIf(held -> held.isVoid);
        return all;
    }

    List<Resumption.Claim> claims(List<Held> claimed, List<FailoverConsumer> consumers, long epoch) {
        Map<FailoverConsumer, Integer> indexes = new HashMap<>();
        consumers.forEach(consumer -> indexes.put(consumer, indexes.size()));
        return claimed.stream()
                .map(held -> new Resumption.Claim(
                        epoch,
                        held.position,
                        indexes.getOrDefault(held.consumer, Resumption.Claim.NO_CONSUMER),
                        bucketOf(held)))
                .toList();
    }

    private int bucketOf(Held held) {
        if (!owner.queue.record().isElastic()) {
            return held.consumer == null ? Delivery.NO_BUCKET : Resumption.Claim.WHOLE_QUEUE;
        }
        return held.how == null ? held.bucket : Delivery.NO_BUCKET;
    }

    /** The deliveries whose claims a leader has granted, with that leader's attempt numbers. */
    List<Delivery> granted(List<Held> claimed, Resumed answer) {
        List<Delivery> granted = new ArrayList<>();
        for (int i = 0; i < claimed.size(); i++) {
            int attempt = answer.attempts().get(i);
            if (Resumed.isGranted(attempt)) {
                granted.add(forLeader(claimed.get(i).position, attempt));
            }
        }
        return granted;
    }

    void resumed(LeaderPort leader, List<Held> claimed, List<Resumption.Claim> claims, Resumed answer) {
        for (int i = 0; i < claimed.size(); i++) {
            Held held = claimed.get(i);
            held.attempt = answer.attempts().get(i);
            held.isVoid = !Resumed.isGranted(held.attempt);
            held.holdsBucketOnly = answer.bucketOnly().contains(i);
            if (held.isVoid) {
                continue;
            }
            if (held.annotation != null) {
                leader.annotate(owner.loop, forLeader(held), held.annotation);
            }
            if (held.extension != null) {
                leader.request(owner.loop, forLeader(held), held.extension, unused -> {});
            }
            boolean wasDeferredSince = held.how == null
                    && held.consumer == null
                    && claims.get(i).consumer() != Resumption.Claim.NO_CONSUMER;
            if (wasDeferredSince) {
                leader.settle(owner.loop, Settlement.DEFER, forLeader(held));
            }
        }
    }

    void sendWaiting(Attachment leader) {
        if (!unsafe.isEmpty()) {
            // No checkpoint is sent while the attachment is in the phase REFRESHING, so request one now for the
            // settlements of that time.
            owner.checkpoint();
        }
        Map<Settlement, List<Delivery>> byKind = new LinkedHashMap<>();
        for (Held held : unsent) {
            Settlement how = Objects.requireNonNull(held.how);
            if (!held.isVoid) {
                byKind.computeIfAbsent(how, unused -> new ArrayList<>()).add(forLeader(held));
                sent(held, how);
            } else if (held.wasSent && held.attempt == Resumed.GONE) {
                held.isVoid = false; // An earlier leader applied it. It is safe once this leader's log is.
                sent(held, how);
            } else {
                report(held, false);
            }
        }
        unsent.clear();
        byKind.forEach((how, deliveries) -> leader.port.settle(owner.loop, how, deliveries));
    }

    /** Forgets all deliveries because no leader knows them any more, and reports their settlements as failed. */
    void fail() {
        unsent.forEach(held -> report(held, false));
        unsent.clear();
        unsettled.takeUpTo(unsettled.nextTag() - 1, (tag, held) -> report(held, false));
    }
}

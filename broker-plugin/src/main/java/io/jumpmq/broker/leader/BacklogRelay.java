package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.ring.RingState;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lets the consumers of a ring's queues process the messages of a retiring queue. It is for messages that a ring wait
 * protects: other queues already hold newer messages of their keys, so they must not be appended there. Each message
 * stays an unsettled delivery of this queue while another queue {@linkplain
 * io.jumpmq.broker.queue.port.QueuePort#relay relays} it, and is then settled as the consumer has decided. So the waits
 * end as if this queue had a consumer.
 *
 * <p>Only one message of a key is in flight, which keeps the key in order whichever queue relays it. This class runs on
 * the queue's loop.
 */
final class BacklogRelay implements BacklogDrain {
    // No further message is fetched while this many are unsettled, or their bodies have this size.
    private static final int MAX_MESSAGES = 256;
    private static final long MAX_BYTES = 4 << 20;

    private enum State {
        RUNNING,
        /** It fetches no more messages, but still relays the fetched ones while consumers take them. */
        FINISHING,
        CANCELLED
    }

    private final LeaderContext leader;
    private final Loop loop;
    private final QueueMailbox mailbox;
    private final MessageQueue core;
    private final VirtualHost vhost;
    private final ConsistentHashRouter ring;
    private final Forwarder forwarder;

    /** The fetched messages by the hash of their key. The first of each key is in flight, unless the key is idle. */
    private final Map<Long, ArrayDeque<Delivery>> byKey = new HashMap<>();

    /**
     * The keys that no queue has taken. One at a time is tried again, and the others follow once a message is settled.
     */
    private final Set<Long> idle = new LinkedHashSet<>();

    /** The queues that have declined a message or were unreachable. They are asked again once no other is left. */
    private final Set<QueueRecord> declining = new HashSet<>();

    /** The keys whose message was in flight during a purge. That message is dropped unless a consumer settles it. */
    private final Set<Long> purged = new HashSet<>();

    // The ring's members at an epoch. Listing them takes a step for each bucket.
    private List<RingMember> members = List.of();
    private long membersEpoch = -1;

    private State state = State.RUNNING;
    private int held;
    private long heldBytes;
    private long relayed;

    BacklogRelay(
            LeaderContext leader,
            MessageQueue core,
            Forwarder forwarder,
            VirtualHost vhost,
            ConsistentHashRouter ring) {
        this.leader = leader;
        this.loop = leader.loop();
        this.mailbox = leader.mailbox();
        this.core = core;
        this.vhost = vhost;
        this.ring = ring;
        this.forwarder = forwarder;
    }

    @Override
    public void fetch() {
        long now = loop.nowMillis();
        while (hasCapacity() && core.ready() > 0 && core.unacknowledged() <= held && !core.awaitsLoad(true, now)) {
            Delivery delivery = core.getForRetirement(now);
            if (delivery == null) {
                return;
            }
            held++;
            heldBytes += delivery.message().bodyBytes();
            long key = ring.hashOf(delivery.message());
            ArrayDeque<Delivery> line = byKey.computeIfAbsent(key, unused -> new ArrayDeque<>());
            line.add(delivery);
            if (line.size() == 1) {
                send(key);
            }
        }
    }

    private boolean hasCapacity() {
        return state == State.RUNNING && idle.isEmpty() && held < MAX_MESSAGES && heldBytes < MAX_BYTES;
    }

    private ArrayDeque<Delivery> lineOf(long key) {
        return Objects.requireNonNull(byKey.get(key));
    }

    private void send(long key) {
        Delivery delivery = lineOf(key).element();
        long availability = leader.availability().version();
        QueueRecord target = leader.mayAct() && forwarder.maySend() ? targetOf(key) : null;
        if (state == State.CANCELLED || core.moves().expiryOf(delivery) <= loop.nowMillis()) {
            release(key); // An expired message is dead-lettered once it is back in the queue.
        } else if (target == null) {
            idle.add(key);
        } else {
            target.port()
                    .relay(
                            loop,
                            delivery,
                            core.moves().isSuspect(delivery),
                            availability,
                            reply -> mailbox.send(loop, () -> answered(key, target, reply)));
        }
    }

    /**
     * The queue that is to relay a key; null if all have declined. The queues that a ring wait holds share the keys,
     * because their consumers would otherwise be idle until the backlog is settled. The other keys go to their own
     * queue, or to another if that has declined.
     */
    private @Nullable QueueRecord targetOf(long key) {
        RingState<RingMember> now = ring.state();
        if (now.epoch() != membersEpoch) {
            membersEpoch = now.epoch();
            members = List.copyOf(now.weights().keySet());
        }
        QueueRecord sharing = members.isEmpty() ? null : candidate(members.get(Math.floorMod(key, members.size())));
        if (sharing != null && !vhost.ringWaits().awaitedBy(sharing.id()).isEmpty()) {
            return sharing;
        }
        QueueRecord owner = candidate(now.destinationOf(key));
        if (owner != null) {
            return owner;
        }
        List<QueueRecord> others = members.stream()
                .flatMap(member -> Stream.ofNullable(candidate(member)))
                .toList();
        return others.isEmpty() ? null : others.get(Math.floorMod(key, others.size()));
    }

    private @Nullable QueueRecord candidate(@Nullable RingMember member) {
        return member != null && member.destination() instanceof QueueRecord queue && !declining.contains(queue)
                ? queue
                : null;
    }

    private void answered(long key, QueueRecord target, QueueReply<Optional<Settlement>> reply) {
        boolean wasPurged = purged.remove(key);
        if (reply instanceof QueueReply.Answered<Optional<Settlement>> answer
                && answer.value().isPresent()) {
            settle(key, answer.value().get());
            takeIdle().forEach(this::send);
            return;
        }
        declining.add(target);
        if (wasPurged) {
            drop(List.of(lineOf(key).remove()));
            release(key);
        } else if (reply instanceof QueueReply.Unreachable) {
            release(key); // A consumer may have received the message, so it must be flagged as redelivered.
        } else {
            send(key);
        }
    }

    private void settle(long key, Settlement how) {
        Delivery delivery = lineOf(key).remove();
        forget(delivery);
        core.settle(how, List.of(delivery), loop.nowMillis());
        boolean hasLeft = how.removesFrom(core.settings());
        if (hasLeft) {
            relayed++;
            ring.retiredMessages().increment();
        }
        if (hasLeft && !lineOf(key).isEmpty()) {
            send(key);
        } else {
            release(key);
        }
    }

    /** Returns a key's fetched messages to their places. */
    private void release(long key) {
        List<Delivery> line = List.copyOf(lineOf(key));
        byKey.remove(key);
        line.forEach(this::forget);
        core.settle(Settlement.RELEASE, line, loop.nowMillis());
    }

    private void forget(Delivery delivery) {
        held--;
        heldBytes -= delivery.message().bodyBytes();
    }

    @Override
    public void retry() {
        if (state != State.RUNNING) {
            takeIdle().forEach(this::release);
        } else if (!idle.isEmpty()) {
            long key = idle.iterator().next();
            idle.remove(key);
            declining.clear();
            send(key);
        }
    }

    private List<Long> takeIdle() {
        List<Long> keys = List.copyOf(idle);
        idle.clear();
        return keys;
    }

    /** Fetches no more messages, and ends when the fetched ones are settled or declined. */
    void finish() {
        state = state == State.RUNNING ? State.FINISHING : state;
    }

    @Override
    public void cancel() {
        state = State.CANCELLED;
    }

    @Override
    public int purge() {
        List<Delivery> unsent = new ArrayList<>();
        takeIdle().forEach(key -> unsent.addAll(Objects.requireNonNull(byKey.remove(key))));
        for (ArrayDeque<Delivery> line : byKey.values()) {
            while (line.size() > 1) {
                unsent.add(line.removeLast());
            }
        }
        purged.addAll(byKey.keySet());
        drop(unsent);
        return unsent.size();
    }

    private void drop(List<Delivery> dropped) {
        dropped.forEach(this::forget);
        core.settle(Settlement.ACK, dropped, loop.nowMillis());
        leader.countPurged(dropped.size());
    }

    @Override
    public boolean hasEnded() {
        return state != State.RUNNING && held == 0;
    }

    @Override
    public long moved() {
        return relayed;
    }

    @Override
    public @Nullable String obstacle() {
        if (!idle.isEmpty()) {
            return "other queues wait for its older messages, and no consumer of the ring takes them";
        }
        return core.unacknowledged() > 0 ? "consumers have not acknowledged all their deliveries" : null;
    }
}

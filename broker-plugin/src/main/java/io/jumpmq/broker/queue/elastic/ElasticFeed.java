package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.backlog.Gate;
import io.jumpmq.broker.queue.backlog.KeyWait;
import io.jumpmq.broker.queue.backlog.QueueLimits;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.delivery.Consumers;
import io.jumpmq.broker.queue.delivery.Deliveries;
import io.jumpmq.broker.queue.delivery.Feed;
import io.jumpmq.broker.queue.delivery.UnackedMessages;
import io.jumpmq.broker.queue.elastic.lines.Bucket;
import io.jumpmq.broker.queue.elastic.lines.BucketEntry;
import io.jumpmq.broker.queue.elastic.lines.Buckets;
import io.jumpmq.broker.queue.elastic.lines.GetOwner;
import io.jumpmq.broker.queue.elastic.lines.MessageLine;
import io.jumpmq.broker.queue.elastic.lines.SharedLine;
import io.jumpmq.broker.queue.elastic.lines.TenantBacklog;
import io.jumpmq.broker.queue.elastic.members.AssignmentHeaders;
import io.jumpmq.broker.queue.elastic.members.ElasticMember;
import io.jumpmq.broker.queue.elastic.members.ElasticMembers;
import io.jumpmq.broker.queue.elastic.paging.BucketLoads;
import io.jumpmq.broker.queue.elastic.turns.Owner;
import io.jumpmq.broker.queue.elastic.turns.Turns;
import io.jumpmq.broker.queue.forward.DeadLettering;
import io.jumpmq.broker.queue.limit.Recipient;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stats.Obstacle;
import io.jumpmq.broker.queue.stored.DeathReason;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Feeds each member of an elastic queue from its own buckets, so a member that takes nothing delays no other. The {@link
 * Turns} choose the next message, and the {@link DeliveryRule} decides whether it may leave. Reasons: {@code
 * docs/decisions/0014-elastic-queue.md}.
 */
public final class ElasticFeed implements Feed {
    private static final long MEMORY_RETRY_MILLIS = 1_000;

    private final BucketBacklog ready;
    private final Gate gate;
    private final Buckets buckets;
    private final Turns turns;
    private final ElasticMembers members;
    private final BucketLoads loads;
    private final LagControl lag;
    private final DeliveryRule rule;
    private final ClaimedBuckets claimed;
    private final EarlierMessages earlier;
    private final InheritedBacklog inherited;
    private final Consumers consumers;
    private final UnackedMessages unacked;
    private final DeadLettering deadLetters;

    private QueueLimits limits;
    private boolean isClosed;

    public ElasticFeed(
            QueueSettings settings,
            BucketBacklog ready,
            Gate gate,
            Consumers consumers,
            UnackedMessages unacked,
            DeadLettering deadLetters) {
        this.limits = new QueueLimits(settings);
        this.ready = ready;
        this.gate = gate;
        ready.parts().arrivals().countFromReleases(gate::releasedAtMillis);
        this.buckets = ready.parts().buckets();
        this.turns = buckets.turns();
        this.members = ready.members();
        this.loads = ready.parts().loads();
        this.lag = ready.parts().lag();
        lag.adopt(settings);
        this.rule = ready.parts().rule();
        this.claimed = new ClaimedBuckets(buckets, consumers.control());
        this.earlier = ready.parts().earlier();
        this.inherited = ready.parts().inherited();
        this.consumers = consumers;
        this.unacked = unacked;
        this.deadLetters = deadLetters;
    }

    @Override
    public void adopt(QueueSettings settings, long nowMillis) {
        limits = new QueueLimits(settings);
        lag.adopt(settings);
        ready.adopt(Objects.requireNonNull(settings.elastic()), nowMillis);
    }

    @Override
    public QueueLimits limits() {
        return limits;
    }

    /**
     * Takes over the unsettled deliveries after a change of the key or tenant. Each then holds its new bucket, as one does
     * that a consumer keeps across a failover.
     */
    public void takeOver(Feed replaced) {
        unacked.replaceAll(old -> {
            QueueEntry entry = ready.takeOver(old);
            ready.markSeen(entry);
            held(entry, entry.consumer());
            earlier.held(entry.position());
            return entry;
        });
        if (replaced instanceof ElasticFeed elastic) {
            claimed.takeOver(elastic.claimed);
            claimed.positions().forEach(earlier::held);
        }
    }

    // Dropping the queue's oldest messages.

    @Override
    public void dropOverflow() {
        while (gate.requiresDrop()) {
            MessageLine oldest = buckets.oldest();
            if (oldest == null || gate.holds(oldest.headPosition())) {
                return;
            } else if (oldest.head() == null) {
                loads.supplyOldest(deadLetters.isBehind());
                return;
            }
            drop(oldest, DeathReason.MAXLEN);
        }
    }

    @Override
    public void dropExpired(long nowMillis) {
        while (nextExpiryMillis() <= nowMillis) {
            MessageLine oldest = Objects.requireNonNull(buckets.oldest());
            if (oldest.head() == null) {
                loads.supplyOldest(true);
                return;
            }
            drop(oldest, DeathReason.EXPIRED);
        }
    }

    private void drop(MessageLine line, DeathReason reason) {
        loads.tookOldest();
        if (!setsAside(line)) {
            deadLetters.die(ready.take(line), reason);
        }
    }

    /** Lets other keys pass a line's first message, if that is in memory and must wait for its old queue on a ring. */
    private boolean setsAside(MessageLine line) {
        BucketEntry head = gate.isClosed() ? line.head() : null;
        KeyWait wait = head == null || gate.holds(head.position()) ? null : gate.waitOf(head);
        if (head != null && wait != null && !buckets.waiting().add(line, head.key(), wait)) {
            gate.overflow(wait);
        }
        return wait != null;
    }

    /**
     * When the oldest message expires. Returns a past time if it must be loaded to find out, and {@link
     * QueueEntry#NEVER} while no load can start.
     */
    private long nextExpiryMillis() {
        MessageLine oldest = buckets.oldest();
        if (oldest == null || gate.holds(oldest.headPosition())) {
            return QueueEntry.NEVER;
        }
        BucketEntry head = oldest.head();
        if (head != null) {
            return gate.ttlExtension().applyTo(head.expiresAtMillis());
        }
        return loads.isIdle() && oldest.needsLoad() && !deadLetters.isBehind()
                ? gate.ttlExtension().applyTo(ready.parts().paging().expiresAtMillis(oldest.headPosition()))
                : QueueEntry.NEVER;
    }

    @Override
    public long nextDeadline() {
        if (isClosed) {
            return QueueEntry.NEVER;
        } else if (inherited.isSliceOver()) {
            return 0;
        }
        // The node does not tell a queue when another queue's keys have released memory.
        long retryMillis =
                buckets.parked().hasBlockingKeys() ? ready.nowMillis() + MEMORY_RETRY_MILLIS : QueueEntry.NEVER;
        return Math.min(
                Math.min(
                        Math.min(nextExpiryMillis(), retryMillis),
                        buckets.restraints().nextDeadline()),
                Math.min(members.nextDeadline(), lag.nextDeadline(unacked)));
    }

    // Consumers.

    @Override
    public @Nullable QueueConsumer passThrough(QueueEntry entry) {
        BucketEntry arriving = (BucketEntry) entry;
        QueueConsumer consumer =
                !gate.holds(entry) && mayLeave(arriving, ready.nowMillis()) && buckets.isFirst(arriving)
                        ? members.next(entry)
                        : null;
        ElasticMember member = ElasticMember.of(consumer);
        if (member != null) {
            member.hadRoom();
        }
        return consumer;
    }

    @Override
    public @Nullable QueueConsumer receiverOfRelayed(QueueEntry entry, long nowMillis) {
        ready.setTime(nowMillis);
        buckets.waiting().resume(((BucketEntry) entry).key()); // The key's newer messages may wait for this one.
        return mayLeave((BucketEntry) entry, nowMillis) ? members.next(entry) : null;
    }

    private boolean mayLeave(BucketEntry entry, long nowMillis) {
        return await(rule.obstacleTo(entry, nowMillis), entry.tenant(), nowMillis) == Obstacle.NONE;
    }

    /** Sets the queue's timer if time alone removes what keeps a message from a consumer. Returns that obstacle. */
    private Obstacle await(Obstacle obstacle, TenantBacklog tenant, long nowMillis) {
        if (obstacle == Obstacle.TENANT) {
            buckets.restraints().holdsBack(tenant, nowMillis);
        } else if (obstacle == Obstacle.QUEUE) {
            consumers.control().await(nowMillis);
        }
        return obstacle;
    }

    @Override
    public void deliver(Deliveries deliveries, long nowMillis) {
        if (isClosed) {
            return;
        }
        ready.setTime(nowMillis);
        members.review(nowMillis);
        lag.balance(unacked, nowMillis);
        members.reviewWindows(nowMillis);
        buckets.restraints().review(nowMillis);
        buckets.stopBlocking();
        dropExpired(nowMillis);
        do {
            while (serveNext(deliveries, nowMillis)) {
                dropExpired(nowMillis);
            }
        } while (!inherited.isSliceOver() && releaseLane(nowMillis));
        ready.parts().paging().packParkedKeys();
        startLoad();
        consumers.endWaits(this);
    }

    /**
     * Returns false if no restrained tenant may deliver. A load reads only for the lanes that are offered, and this one may be
     * set aside again after one delivery. So its lines on disk must get their load now, or those in memory would starve them.
     */
    private boolean releaseLane(long nowMillis) {
        Owner owner = buckets.restraints().releaseOne(nowMillis);
        if (owner != null && owner.hasInMemory()) {
            loads.supply(owner);
            startLoad();
        }
        return owner != null;
    }

    private void startLoad() {
        if (loads.isAsked() && !loads.isInFlight()) {
            loads.start(unacked.footprint() + deadLetters.indexBytes());
        }
    }

    /**
     * Delivers what the next owner can take, or one message if the owners must take turns. Returns false if there is none,
     * the queue may deliver nothing now, or its slice of work is over.
     *
     * <p>If the consumers share a limited number of unsettled deliveries, the one with the fewest buffered ones goes first,
     * because otherwise the slowest would collect them all.
     */
    private boolean serveNext(Deliveries deliveries, long nowMillis) {
        Owner owner = inherited.isSliceOver()
                ? null
                : turns.awake().next(consumers.control().limitsUnsettled());
        if (owner == null) {
            return false;
        }
        QueueConsumer consumer = members.withCapacity(owner);
        boolean hasDelivered = false;
        for (; consumer != null && owner.hasInMemory(); consumer = members.withCapacity(owner)) {
            if (inherited.isSliceOver() || (hasDelivered && consumers.control().isRestricted())) {
                break;
            }
            ElasticMember taker = Objects.requireNonNull(ElasticMember.of(consumer));
            SharedLine shared = buckets.table().line(turns.next(taker, consumers.prefersNewest()));
            MessageLine line = shared.next();
            if (setsAside(line)) {
                continue;
            } else if (hasExpired(line, nowMillis)) {
                deadLetters.die(ready.take(line), DeathReason.EXPIRED);
                continue;
            }
            switch (await(rule.obstacleTo(line, taker, nowMillis), shared.tenant(), nowMillis)) {
                case TENANT -> buckets.restraints().setAside(shared.ranked());

                case QUEUE -> {
                    taker.hadRoom();
                    turns.awake().keepTurn(owner);
                    return false;
                }
                case NONE -> hasDelivered |= offer(consumer, line, deliveries, nowMillis);
                default -> buckets.place(shared); // Deliveries have closed its bucket since it was placed.
            }
        }
        if (consumer != null && !owner.hasInMemory() && !turns.pool().hasInMemory()) {
            owner.hadRoom();
        }
        boolean canTakeMore = consumer != null && owner.hasInMemory();
        // A load between two slices would be small, and so cost more for each message.
        if ((hasDelivered || consumer != null) && !(canTakeMore && inherited.isSliceOver())) {
            loads.supply(owner);
            loads.supply(turns.pool());
        }
        turns.awake().served(owner, canTakeMore);
        return true;
    }

    /** Delivers a line's first message, unless the consumer lacks credit or the message needs a trial. */
    private boolean offer(QueueConsumer consumer, MessageLine line, Deliveries deliveries, long nowMillis) {
        if (!consumer.takesTurn() || !deliveries.admit(consumer, Objects.requireNonNull(line.head()), nowMillis)) {
            buckets.place(line.shared()); // Its key may have been parked.
            return false;
        }
        turns.served(line.shared().ranked());
        deliveries.deliver(consumer, ready.take(line), nowMillis);
        return true;
    }

    private boolean hasExpired(MessageLine line, long nowMillis) {
        BucketEntry head = line.head();
        return head != null && gate.ttlExtension().applyTo(head.expiresAtMillis()) <= nowMillis;
    }

    /**
     * Tries to deliver to all members, because after a message was removed, the next one in its bucket may be
     * deliverable.
     */
    @Override
    public void followUp(Deliveries deliveries, long nowMillis) {
        deliver(deliveries, nowMillis);
    }

    @Override
    public boolean isLoadingFor(QueueConsumer consumer) {
        ElasticMember member = ElasticMember.of(consumer);
        if (inherited.isSliceOver()
                || members.awaitsNumbers(consumer)
                || members.roster().hasPendingChange()) {
            return true;
        }
        return loads.isInFlight()
                && member != null
                && member.active() == consumer
                && (member.hasPagedOut()
                        || turns.pool().hasPagedOut()
                        || buckets.unsorted().maySort());
    }

    // Gets.

    @Override
    public @Nullable QueueEntry fetch(Recipient recipient, long nowMillis) {
        ready.setTime(nowMillis);
        MessageLine line = inherited.isSliceOver() ? null : nextToFetch(recipient, nowMillis);
        if (line == null || line.head() == null) {
            return null;
        }
        loads.tookOldest();
        buckets.gets().served(line.shared().tenant());
        return ready.take(line);
    }

    @Override
    public boolean awaitsLoad(boolean accumulates, long nowMillis) {
        if (inherited.isSliceOver()) {
            return true;
        }
        MessageLine line =
                nextToFetch(consumers.control().recipientOf(Recipient.MOVE), nowMillis); // Any get may follow.
        if (line == null && buckets.unsorted().maySort()) {
            startLoad();
            return !loads.isIdle();
        } else if (line == null || line.head() != null) {
            return false;
        }
        loads.supplyGet(line, accumulates);
        return true;
    }

    /** The line whose first message the next get takes, once that is in memory. */
    private @Nullable MessageLine nextToFetch(Recipient recipient, long nowMillis) {
        GetOwner gets = buckets.gets();
        gets.serve(recipient);
        while (true) {
            MessageLine line = gets.next(candidate -> obstacleToGet(candidate, nowMillis));
            if (line != null && hasExpired(line, nowMillis)) {
                drop(line, DeathReason.EXPIRED);
            } else if (line == null || !setsAside(line)) {
                return line;
            }
        }
    }

    /** No get waits for the queue's limits, but a tenant that is held back must return when its time has come. */
    private Obstacle obstacleToGet(MessageLine line, long nowMillis) {
        Obstacle obstacle = rule.obstacleTo(line, buckets.gets(), nowMillis);
        return obstacle == Obstacle.TENANT ? await(obstacle, line.shared().tenant(), nowMillis) : obstacle;
    }

    @Override
    public boolean isLoading() {
        return loads.isInFlight() || inherited.isSliceOver();
    }

    // Tracking the holder of each bucket.

    @Override
    public void held(QueueEntry entry, @Nullable QueueConsumer consumer) {
        noteReceiver(entry.bucket(), consumer);
        buckets.hold((BucketEntry) entry, consumer, ready.nowMillis());
        members.windows().delivered(entry, ready.nowMillis());
    }

    /**
     * Tells the {@link AssignmentHeaders} who holds a delivery, because one that is claimed after a failover may belong to a
     * different consumer than the bucket's previous delivery.
     */
    private void noteReceiver(int bucket, @Nullable QueueConsumer consumer) {
        AssignmentHeaders headers = members.headers();
        if (headers != null) {
            headers.wentTo(bucket, consumer);
        }
    }

    @Override
    public void handedOut(QueueEntry entry, @Nullable QueueConsumer consumer) {
        TenantBacklog tenant = ((BucketEntry) entry).tenant();
        ElasticMember member = ElasticMember.of(consumer);
        tenant.handedOut(ready.nowMillis());
        if (member != null) {
            turns.delivered(tenant, member);
            member.received(ready.nowMillis());
        }
    }

    @Override
    public Delivery labelled(Delivery delivery, @Nullable QueueConsumer consumer) {
        AssignmentHeaders headers = members.headers();
        return headers == null ? delivery : headers.addTo(delivery, consumer);
    }

    @Override
    public MessageHeader unlabelled(MessageHeader header) {
        return members.headers() == null ? header : AssignmentHeaders.removeFrom(header);
    }

    @Override
    public void finished(QueueEntry entry, long nowMillis) {
        members.windows().finished((BucketEntry) entry, nowMillis);
        lag.meter().finished(entry, nowMillis);
        inherited.finished(entry.position());
    }

    @Override
    public void acknowledged(QueueEntry entry, long nowMillis) {
        finished(entry, nowMillis);
        lag.meter().completed(entry);
    }

    @Override
    public void failed(QueueEntry entry, long nowMillis) {
        members.windows().failed((BucketEntry) entry, nowMillis);
        lag.meter().failed((BucketEntry) entry, nowMillis);
        ((BucketEntry) entry).tenant().failed(nowMillis);
    }

    @Override
    public void sent(QueueEntry entry, @Nullable QueueConsumer consumer) {
        lag.meter().sent(entry, consumer);
        inherited.finished(entry.position());
    }

    @Override
    public void settled(QueueEntry entry) {
        buckets.release((BucketEntry) entry);
        earlier.settled(entry.position());
    }

    @Override
    public int holdBucket(Resumption.Claim claim, @Nullable QueueConsumer consumer) {
        if (claim.bucket() == Delivery.NO_BUCKET) {
            return Resumed.GONE;
        } else if (earlier.include(claim.position())) {
            earlier.held(claim.position());
            return claimed.holdAll(claim.position());
        }
        Bucket bucket = buckets.get(claim.bucket());
        noteReceiver(bucket.number(), consumer);
        return claimed.hold(bucket, claim.position(), consumer);
    }

    @Override
    public int keepBucket(Delivery delivery) {
        return claimed.keep(delivery);
    }

    @Override
    public void releaseBucket(Delivery delivery) {
        if (claimed.release(delivery)) {
            earlier.settled(delivery.position());
        }
    }

    // Saving and restoring the table of the buckets' owners.

    @Override
    public void restoreTable(byte[] table) {
        members.roster().restore(table);
    }

    @Override
    public void saveTable() {
        members.roster().save();
    }

    @Override
    public void close() {
        isClosed = true;
        inherited.beginSlice(); // No get may wait for a tick that never comes.
    }
}

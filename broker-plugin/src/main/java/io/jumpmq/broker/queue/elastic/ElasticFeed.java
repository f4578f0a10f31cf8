package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.backlog.Gate;
import io.jumpmq.broker.queue.backlog.QueueLimits;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.delivery.Consumers;
import io.jumpmq.broker.queue.delivery.Deliveries;
import io.jumpmq.broker.queue.delivery.DeliveryControl;
import io.jumpmq.broker.queue.delivery.Feed;
import io.jumpmq.broker.queue.delivery.UnackedMessages;
import io.jumpmq.broker.queue.forward.DeadLettering;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stored.DeathReason;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Feeds each member of an elastic queue from its own buckets, in the order of their {@link BucketRanks}. A member that takes nothing
 * delays no other. Reasons: {@code docs/decisions/0014-elastic-queue.md}.
 */
public final class ElasticFeed implements Feed {
    /**
     * Keeps a bucket with the consumer that has an unsettled delivery from an earlier leader, although this leader
     * lacks that message.
     */
    private record Hold(BucketLine line, long position, boolean isWithHolder) {}

    private final BucketBacklog ready;
    private final Gate gate;
    private final Buckets buckets;
    private final ElasticMembers members;
    private final BucketLoads loads;
    private final @Nullable TenantDispatch tenants;
    private final Consumers consumers;
    private final UnackedMessages unacked;
    private final DeadLettering deadLetters;

    /** The holds, by attempt number. */
    private final Map<Integer, Hold> holds = new HashMap<>();

    private int lastHoldAttempt = Resumed.GONE;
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
        this.buckets = ready.buckets;
        this.members = ready.members;
        this.loads = ready.loads;
        this.tenants = ready.tenantDispatch;
        this.consumers = consumers;
        this.unacked = unacked;
        this.deadLetters = deadLetters;
    }

    @Override
    public void adopt(QueueSettings settings, long nowMillis) {
        ElasticSettings elastic = Objects.requireNonNull(settings.elastic());
        limits = new QueueLimits(settings);
        buckets.adopt(elastic);
        members.roster.adopt(elastic);
        if (ready.tenants != null) {
            ready.tenants.adopt(Objects.requireNonNull(elastic.tenants()));
        }
        ready.arrivals.start(nowMillis);
        ready.nowMillis = nowMillis;
    }

    @Override
    public QueueLimits limits() {
        return limits;
    }

    // Dropping the queue's oldest messages.

    @Override
    public void dropOverflow() {
        while (gate.requiresDrop() && !gate.holds(buckets.firstPosition())) {
            MessageLine oldest = buckets.oldest();
            if (oldest == null || oldest.head() == null) {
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
        deadLetters.die(ready.take(line), reason);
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
            return head.expiresAtMillis();
        }
        return loads.isIdle() && oldest.needsLoad() && !deadLetters.isBehind()
                ? ready.paging.expiresAtMillis(oldest.headPosition())
                : QueueEntry.NEVER;
    }

    @Override
    public long nextDeadline() {
        if (isClosed) {
            return QueueEntry.NEVER;
        }
        return Math.min(
                Math.min(nextExpiryMillis(), tenants == null ? QueueEntry.NEVER : tenants.nextDeadline()),
                Math.min(members.roster.nextDeadline(), ready.lag.nextDeadline(unacked)));
    }

    // Consumers.

    @Override
    public @Nullable QueueConsumer passThrough(QueueEntry entry) {
        return tenantAllows(((BucketEntry) entry).tenant(), ready.nowMillis) ? members.next(entry) : null;
    }

    @Override
    public @Nullable QueueConsumer receiverOfRelayed(QueueEntry entry, long nowMillis) {
        BucketEntry relayed = (BucketEntry) entry;
        ready.nowMillis = nowMillis;
        return tenantAllows(relayed.tenant(), nowMillis) ? members.takingTurn(buckets.receiverOf(relayed)) : null;
    }

    private boolean tenantAllows(@Nullable TenantBacklog tenant, long nowMillis) {
        return tenant == null || Objects.requireNonNull(tenants).restraints.allows(tenant, nowMillis);
    }

    @Override
    public void deliver(Deliveries deliveries, long nowMillis) {
        if (isClosed) {
            return;
        }
        ready.nowMillis = nowMillis;
        members.review(nowMillis);
        ready.lag.balance(unacked, nowMillis);
        dropExpired(nowMillis);
        if (!buckets.retried.isEmpty()) {
            serveAllRetried(deliveries, nowMillis);
        }
        serveAwake(deliveries, nowMillis);
        if (tenants != null) {
            serveTenants(tenants, deliveries, nowMillis);
        }
        startLoad();
        consumers.endWaits(this);
    }

    private void serveAllRetried(Deliveries deliveries, long nowMillis) {
        for (RetriedKeys.Retry retry : buckets.retried.all()) {
            KeyLine line = buckets.retried.lineOf(retry);
            if (line == null || serveRetried(line, deliveries, nowMillis)) {
                buckets.retried.remove(retry);
            }
        }
    }

    /** Offers a key that an operator has retried to its consumer. Returns false if the key must wait for a later call. */
    private boolean serveRetried(KeyLine own, Deliveries deliveries, long nowMillis) {
        SharedLine shared = own.shared();
        ElasticMember owner = shared.bucket.owner;
        if (owner == null
                || members.withCapacity(owner) == null
                || (shared.tenant != null && !shared.tenant.isWithinLimits(nowMillis))
                || !consumers.control().mayDeliver(nowMillis)) {
            return false;
        }
        shared.release();
        buckets.place(shared);
        MessageLine line = shared.next;
        BucketEntry head = line == null || hasExpired(line, nowMillis) ? null : line.head();
        QueueConsumer consumer = head == null ? null : members.takingTurn(owner);
        if (line == null || head == null || consumer == null) {
            return false;
        } else if (!deliveries.admit(consumer, head, nowMillis)) {
            return true;
        }
        deliveries.deliver(consumer, ready.take(line), nowMillis);
        dropExpired(nowMillis);
        return line.equals(own); // Another key of its bucket may have had the turn.
    }

    private void serveAwake(Deliveries deliveries, long nowMillis) {
        for (ElasticMember member = nextMember();
                member != null && serve(member, deliveries, nowMillis);
                member = nextMember()) {
            dropExpired(nowMillis);
        }
    }

    private @Nullable ElasticMember nextMember() {
        return consumers.control().limitsUnsettled() ? buckets.awake.leastBusy() : buckets.awake.next();
    }

    /** Delivers the messages that have waited for their tenants' limits, and asks for unsorted ones if they are needed. */
    private void serveTenants(TenantDispatch dispatch, Deliveries deliveries, long nowMillis) {
        dispatch.review(nowMillis);
        do {
            serveAwake(deliveries, nowMillis);
        } while (dispatch.restraints.releaseOne(nowMillis));
        dispatch.planReview(unacked.count() > 0, nowMillis);
        if (!loads.isInFlight() && loads.maySort() && (buckets.byAge.isEmpty() || members.anyHasCapacity())) {
            loads.supplyUnsorted();
        }
    }

    private void startLoad() {
        if (loads.isAsked() && !loads.isInFlight()) {
            loads.start(unacked.footprint() + deadLetters.indexBytes());
        }
    }

    /**
     * Delivers what a member can take, or one message if the members must take turns. Returns false if the queue may
     * deliver nothing now; the member then keeps its turn.
     */
    private boolean serve(ElasticMember member, Deliveries deliveries, long nowMillis) {
        QueueConsumer consumer = members.withCapacity(member);
        boolean hasDelivered = false;
        for (; consumer != null && !member.inMemory.isEmpty(); consumer = members.withCapacity(member)) {
            if (hasDelivered && consumers.control().isRestricted()) {
                break;
            }
            ElasticMember taker = Objects.requireNonNull(ElasticMember.of(consumer));
            SharedLine shared = consumers.prefersNewest() ? buckets.newestFor(taker) : buckets.nextFor(taker);
            MessageLine line = Objects.requireNonNull(shared.next);
            if (hasExpired(line, nowMillis)) {
                deadLetters.die(ready.take(line), DeathReason.EXPIRED);
            } else if (tenants != null && !tenants.restraints.allowsLine(shared, nowMillis)) {
                tenants.restraints.setAside(shared);
            } else if (!consumers.control().mayDeliver(nowMillis)) {
                return false;
            } else if (buckets.confirm(shared)
                    && consumer.takesTurn()
                    && deliveries.admit(consumer, Objects.requireNonNull(line.head()), nowMillis)) {
                deliveries.deliver(consumer, ready.take(line), nowMillis);
                hasDelivered = true;
            }
        }
        if (hasDelivered || consumer != null) {
            loads.supply(member);
            loads.supply(buckets.pool);
        }
        buckets.awake.served();
        if (consumer != null && !member.inMemory.isEmpty()) {
            buckets.awake.wake(member);
        }
        return true;
    }

    private static boolean hasExpired(MessageLine line, long nowMillis) {
        BucketEntry head = line.head();
        return head != null && head.expiresAtMillis() <= nowMillis;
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
        if (members.awaitsNumbers(consumer)) {
            return true;
        }
        return loads.isInFlight()
                && member != null
                && member.active == consumer
                && (!member.pagedOut.isEmpty() || !buckets.pool.pagedOut.isEmpty() || loads.maySort());
    }

    // Gets.

    @Override
    public @Nullable QueueEntry fetch(long nowMillis) {
        ready.nowMillis = nowMillis;
        MessageLine line = nextToFetch(nowMillis);
        if (line == null || line.head() == null) {
            return null;
        }
        loads.tookOldest();
        return ready.take(line);
    }

    @Override
    public boolean awaitsLoad(boolean accumulates, long nowMillis) {
        MessageLine line = nextToFetch(nowMillis);
        if (line == null && loads.maySort()) {
            loads.supplyUnsorted();
            startLoad();
            return !loads.isIdle();
        } else if (line == null || line.head() != null) {
            return false;
        }
        loads.supplyGet(line, accumulates);
        return true;
    }

    /** The line with the oldest message among those without unsettled deliveries. */
    private @Nullable MessageLine nextToFetch(long nowMillis) {
        while (true) {
            MessageLine line = firstToFetch(buckets.byAge, nowMillis);
            MessageLine limited = firstToFetch(buckets.restrainedByAge, nowMillis);
            line = line == null || (limited != null && limited.headPosition() < line.headPosition()) ? limited : line;
            if (line == null || buckets.order.isGated(line.headPosition())) {
                return null;
            } else if (!hasExpired(line, nowMillis)) {
                return line;
            }
            drop(line, DeathReason.EXPIRED);
        }
    }

    private @Nullable MessageLine firstToFetch(BucketHeap byAge, long nowMillis) {
        boolean isRetiring = consumers.control().isPaused(DeliveryControl.Pause.RETIREMENT);
        int found = byAge.first(id -> {
            SharedLine line = buckets.shared(id);
            return line.bucket.unsettled() == 0
                    && !line.isStopped()
                    && (line.tenant == null || line.tenant.mayFetch(isRetiring, nowMillis));
        });
        return found == BucketHeap.NONE ? null : buckets.shared(found).front();
    }

    @Override
    public boolean isLoading() {
        return loads.isInFlight();
    }

    // Tracking the holder of each bucket.

    @Override
    public void held(QueueEntry entry, @Nullable QueueConsumer consumer) {
        ((BucketEntry) entry).deliveredMillis = (int) ready.nowMillis;
        noteReceiver(entry.bucket(), consumer);
        buckets.hold((BucketEntry) entry, consumer);
        if (tenants != null) {
            tenants.held((TenantEntry) entry, consumer, ready.nowMillis);
        }
    }

    /**
     * Tells the {@link AssignmentHeaders} who holds a delivery, because one that is claimed after a failover may belong to a
     * different consumer than the bucket's previous delivery.
     */
    private void noteReceiver(int bucket, @Nullable QueueConsumer consumer) {
        if (members.headers != null) {
            members.headers.wentTo(bucket, consumer);
        }
    }

    @Override
    public void handedOut(QueueEntry entry) {
        if (entry instanceof TenantEntry own) {
            own.tenant().handedOut(ready.nowMillis);
            loads.countDelivery();
        }
    }

    @Override
    public Delivery labelled(Delivery delivery, @Nullable QueueConsumer consumer) {
        return members.headers == null ? delivery : members.headers.addTo(delivery, consumer);
    }

    @Override
    public MessageHeader unlabelled(MessageHeader header) {
        return members.headers == null ? header : AssignmentHeaders.removeFrom(header);
    }

    @Override
    public void acknowledged(QueueEntry entry, long nowMillis) {
        ready.lag.meter.acknowledged(entry, nowMillis);
        if (tenants != null) {
            tenants.acknowledged((TenantEntry) entry, nowMillis);
        }
    }

    @Override
    public void failed(QueueEntry entry, long nowMillis) {
        ready.lag.meter.failed(entry, nowMillis);
        if (tenants != null) {
            tenants.failed((TenantEntry) entry, nowMillis);
        }
    }

    @Override
    public void sent(QueueEntry entry, @Nullable QueueConsumer consumer) {
        ready.lag.meter.sent(entry, consumer);
    }

    @Override
    public void settled(QueueEntry entry) {
        buckets.release((BucketEntry) entry);
        if (entry instanceof TenantEntry own) {
            own.tenant().settled();
        }
    }

    @Override
    public int holdBucket(Resumption.Claim claim, @Nullable QueueConsumer consumer) {
        if (claim.bucket() == Delivery.NO_BUCKET) {
            return Resumed.GONE;
        }
        BucketLine line = buckets.line(claim.bucket());
        noteReceiver(line.number, consumer);
        holds.put(--lastHoldAttempt, new Hold(line, claim.position(), line.hold(consumer, claim.position())));
        buckets.place(line);
        return lastHoldAttempt;
    }

    @Override
    public int keepBucket(Delivery delivery) {
        Hold hold = takeHold(delivery);
        if (hold == null) {
            return Resumed.REFUSED;
        }
        holds.put(--lastHoldAttempt, hold);
        return lastHoldAttempt;
    }

    @Override
    public void releaseBucket(Delivery delivery) {
        Hold hold = takeHold(delivery);
        if (hold != null) {
            hold.line.release(hold.isWithHolder);
            buckets.place(hold.line);
        }
    }

    private @Nullable Hold takeHold(Delivery delivery) {
        Hold hold = holds.get(delivery.attempt());
        return hold != null && hold.position == delivery.position() ? holds.remove(delivery.attempt()) : null;
    }

    // Saving and restoring the table of the buckets' owners.

    @Override
    public void restoreTable(byte[] table) {
        members.roster.restore(table);
    }

    @Override
    public void saveTable() {
        members.roster.save();
    }

    @Override
    public void close() {
        isClosed = true;
    }
}

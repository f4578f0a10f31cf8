package io.jumpmq.broker.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.elastic.members.ElasticMember;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.stats.ElasticSnapshot;
import io.jumpmq.broker.queue.stats.StuckFigures;
import io.jumpmq.ring.Assignment;
import io.jumpmq.ring.hash.ElasticHash;
import io.jumpmq.simulation.EventCounts;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A naive elastic queue, with one list of ready messages for each key. It checks the real queue against these
 * invariants:
 *
 * <ol>
 * <li>A bucket's unsettled deliveries have one holder, and never exceed the bucket prefetch or the limit on
 *     keys in flight.
 * <li>Each delivery is the oldest ready message of its bucket whose key is not parked.
 * <li>With a bucket prefetch of 1 and no crash, a key's messages are acknowledged in order.
 * <li>No member with capacity has a deliverable bucket, unless a load is in flight, memory is exhausted, or the
 *     {@link CapacityModel} or the {@link HeadStartModel} allows the wait.
 * <li>Each member owns its exact share, to within one bucket.
 * <li>Without remembered members, a change moves as few buckets as possible. Named members that only leave and return
 *     get their buckets back.
 * <li>A preview equals the change that follows it.
 * <li>Nothing is lost, and the queue empties when consumers keep acknowledging.
 * <li>A key is parked exactly while it is delayed or paused, or waits for a trial, and pauses outlast a leader.
 * <li>A resent message is discarded, unless a crash has lost the original.
 * <li>Departures and trials keep the promises of {@link TrialModel}.
 * <li>A get returns the oldest message that it may take; with tenants, the oldest of any one tenant.
 * </ol>
 *
 * <p>With {@link Balance#LOAD} and {@link Balance#AUTO}, 5 and 6 hold apart from the balancer's moves. With {@link
 * Balance#FREE}, every member counts as the owner of every bucket, and so it does of a lent bucket.
 */
final class ElasticModel {
    /** A published message. */
    static final class Item {
        final int key;
        final long position;
        final long expiresAtMillis;
        boolean wasDelivered;

        /**
         * Whether its current delivery is still unsettled, but no longer counts against a consumer's prefetch limit.
         */
        boolean isDeferred;

        int failures;

        /** Whether each key had one delivery at a time when it was last delivered. */
        boolean isTracked;

        Item(int key, long position, long expiresAtMillis) {
            this.key = key;
            this.position = position;
            this.expiresAtMillis = expiresAtMillis;
        }
    }

    /** An unsettled delivery. The consumer is null if it was fetched. */
    record Unsettled(Item item, Delivery delivery, QueueConsumer consumer) {
        boolean holdsBucketOnly() {
            return Resumed.holdsBucketOnly(delivery.attempt());
        }
    }

    /** The smallest delivery window of a consumer that does not state its concurrency. */
    private static final int MIN_WINDOW = 2;

    final List<Unsettled> unsettled = new ArrayList<>();

    /** The consumers, in the order in which they subscribed. */
    final List<QueueConsumer> consumers = new ArrayList<>();

    private final NumberedKeys keys;
    private final EventCounts counts;
    private final List<TreeMap<Long, Item>> readyByKey = new ArrayList<>();
    private final int[] bucketOfKey;
    private final long[] lastAcknowledged;

    /**
     * For each bucket, the highest position that it has delivered since the last time that all its deliveries were
     * settled.
     */
    private final long[] highestOut;

    /** The members in their grace period, with the time at which they lost their last consumer. */
    private final Map<String, Long> disconnectedAt = new HashMap<>();

    final RetryModel retries;
    final TrialModel trials;
    final CapacityModel capacities;
    final HeadStartModel headStarts = new HeadStartModel();
    ElasticSettings settings;
    boolean promisesOrder;

    /** Whether a new leader may have marked messages as redelivered that never were. */
    boolean hasRestarted;

    ElasticModel(
            ElasticSettings settings,
            Capacities limits,
            int maxParkedKeys,
            RetryModel retries,
            NumberedKeys keys,
            EventCounts counts) {
        this.keys = keys;
        this.counts = counts;
        this.capacities = new CapacityModel(limits, maxParkedKeys, this, keys);
        this.trials = new TrialModel(keys, counts);
        trials.hasTenants = settings.tenants() != null;
        this.retries = retries;
        this.settings = settings;
        this.promisesOrder = settings.hasOneDeliveryPerKey();
        this.bucketOfKey = new int[keys.count()];
        this.lastAcknowledged = new long[keys.count()];
        this.highestOut = new long[settings.buckets()];
        Arrays.fill(lastAcknowledged, -1);
        for (int key = 0; key < keys.count(); key++) {
            readyByKey.add(new TreeMap<>());
            bucketOfKey[key] = ElasticHash.bucket(keys.nameOf(key).getBytes(UTF_8), settings.buckets());
        }
    }

    boolean hasTenants() {
        return settings.tenants() != null;
    }

    /** Without tenants, all keys count as one tenant's. */
    boolean shareTenant(int key, int other) {
        return !hasTenants() || keys.tenantOf(key) == keys.tenantOf(other);
    }

    boolean shareBucket(int key, int other) {
        return bucketOfKey[key] == bucketOfKey[other];
    }

    /** After a change of leader, the queue finds the buckets of the tenants' messages only as it reads them. */
    boolean knowsAllBuckets() {
        return !hasTenants() || !hasRestarted;
    }

    private boolean isPerKey() {
        return settings.bucketPrefetch() == ElasticSettings.PER_KEY;
    }

    /** Whether two keys' messages wait in one line, in the order of their positions. */
    private boolean shareLine(int key, int other) {
        return isPerKey() ? key == other : shareBucket(key, other) && shareTenant(key, other);
    }

    /** The position of the message that must be delivered next among those in a key's line. */
    private long nextInLineOf(int key) {
        long next = Long.MAX_VALUE;
        for (int other = 0; other < keys.count(); other++) {
            if (shareLine(key, other) && hasReady(other) && !retries.isParked(other)) {
                next = Math.min(next, readyByKey.get(other).firstKey());
            }
        }
        return next;
    }

    /** Whether a key has the message that must be delivered next in its line. */
    private boolean isNextInLine(int key) {
        return hasReady(key) && readyByKey.get(key).firstKey() == nextInLineOf(key);
    }

    private boolean isAtTenantLimit(int key) {
        return hasTenants()
                && unsettled.stream()
                                .filter(one -> !one.holdsBucketOnly() && shareTenant(key, one.item.key))
                                .count()
                        >= settings.tenants()
                                .rulesOf(NumberedKeys.tenantName(keys.tenantOf(key)))
                                .limits()
                                .maxUnacked();
    }

    /** Whether the unsettled deliveries allow a consumer to get a key's message at this position. */
    private boolean mayGet(QueueConsumer consumer, int key, long position) {
        return !isAtTenantLimit(key)
                && (isPerKey()
                        ? unsettled.stream()
                                .filter(one -> bucketOf(one.item) == bucketOfKey[key])
                                .allMatch(one -> one.consumer == consumer
                                        && !one.holdsBucketOnly()
                                        && one.item.isTracked
                                        && one.item.key != key)
                        : isOpen(bucketOfKey[key], consumer, position));
    }

    private boolean hasMostKeysInFlight(int key) {
        return isPerKey()
                && unsettled.stream()
                                .filter(one -> shareBucket(key, one.item.key))
                                .count()
                        >= capacities.limits.keysInFlight();
    }

    static void require(boolean holds, String rule, Object about) {
        if (!holds) {
            throw new AssertionError(rule + ": " + about);
        }
    }

    int bucketOf(Item item) {
        return bucketOfKey[item.key];
    }

    int bucketOf(int key) {
        return bucketOfKey[key];
    }

    // Messages.

    boolean hasReady(int key) {
        return !readyByKey.get(key).isEmpty();
    }

    void addReady(Item item) {
        readyByKey.get(item.key).put(item.position, item);
    }

    /** Removes and returns a ready message that leaves the queue; null if there is none at this position. */
    Item removeReady(long position) {
        Item item = takeReady(position);
        trials.left(item);
        return item;
    }

    /** Removes and returns a ready message that is handed out; null if there is none at this position. */
    Item takeReady(long position) {
        for (TreeMap<Long, Item> list : readyByKey) {
            Item item = list.remove(position);
            if (item != null) {
                retries.left(item);
                return item;
            }
        }
        return null;
    }

    List<Item> ready() {
        return readyByKey.stream().flatMap(list -> list.values().stream()).toList();
    }

    int readyCount() {
        return readyByKey.stream().mapToInt(TreeMap::size).sum();
    }

    /** The lowest ready position. */
    long oldest() {
        return ready().stream().mapToLong(item -> item.position).min().orElse(Long.MAX_VALUE);
    }

    /** A key's oldest ready or unsettled message; null if it has none. */
    Item first(int key) {
        return Stream.concat(
                        readyByKey.get(key).values().stream(),
                        unsettled.stream().filter(one -> !one.holdsBucketOnly()).map(Unsettled::item))
                .filter(item -> item.key == key)
                .min(Comparator.comparingLong(item -> item.position))
                .orElse(null);
    }

    /**
     * Whether a bucket's unsettled deliveries allow a consumer to get the message at this position. The consumer is
     * null for a get.
     */
    private boolean isOpen(int bucket, QueueConsumer consumer, long position) {
        int count = 0;
        for (Unsettled one : unsettled) {
            if (bucketOf(one.item) == bucket) {
                count++;
                if (consumer == null || one.consumer != consumer) {
                    return false;
                }
            }
        }
        int limit = settings.bucketPrefetch();
        return count == 0 || ((limit == 0 || count < limit) && position > highestOut[bucket]);
    }

    private boolean mayFetch(int key) {
        return isNextInLine(key) && isOpen(bucketOfKey[key], null, 0) && !isAtTenantLimit(key);
    }

    /** The keys whose first messages a get may take, and that no limit of the queue hides from it. */
    private IntStream surelyFetchable() {
        return IntStream.range(0, keys.count()).filter(key -> mayFetch(key) && !capacities.mayHoldBack(key));
    }

    void fetchedNothing() {
        surelyFetchable().forEach(key -> require(false, "12: a get has found nothing", first(key).position));
    }

    void fetched(Delivery delivery) {
        int key = keyOf(delivery);
        require(delivery.position() == nextInLineOf(key), "2: not the oldest of its line", delivery);
        require(mayFetch(key), "1: the key or its bucket is held", delivery);
        require(
                !knowsAllBuckets()
                        || surelyFetchable()
                                .noneMatch(
                                        other -> shareTenant(key, other) && nextInLineOf(other) < delivery.position()),
                "12: fetched another than the oldest",
                delivery);
        Item item = takeReady(delivery.position());
        item.wasDelivered = true;
        hold(new Unsettled(item, delivery, null));
    }

    private static int keyOf(Delivery delivery) {
        return NumberedKeys.numberOf(new String(delivery.message().routingKey(), UTF_8));
    }

    void delivered(QueueConsumer consumer, Delivery delivery, boolean isTrial, long nowMillis) {
        int key = keyOf(delivery);
        require(delivery.position() == nextInLineOf(key), "2: not the oldest of its line", delivery);
        require(mayGet(consumer, key, delivery.position()), "1: the key or its bucket is held", delivery);
        require(!hasMostKeysInFlight(key), "1: too many keys in flight", delivery);
        Item item = takeReady(delivery.position());
        require(item.expiresAtMillis > nowMillis, "delivered although expired", delivery);
        require(
                item.wasDelivered ? delivery.redelivered() : hasRestarted || !delivery.redelivered(),
                "wrong redelivered flag",
                delivery);
        require(delivery.deliveryCount() == item.failures && !retries.mustDie(item), "wrong delivery count", delivery);
        item.wasDelivered = true;
        long others = unsettled.stream()
                .filter(one -> one.consumer == consumer && !one.item.isDeferred && !one.holdsBucketOnly())
                .count();
        trials.delivered(consumer, item, isTrial, others, nowMillis);
        if (delivery.attempt() == 0) {
            acknowledged(item);
        } else {
            hold(new Unsettled(item, delivery, consumer));
            counts.add("buckets at the limit on keys in flight", hasMostKeysInFlight(key) ? 1 : 0);
        }
    }

    void hold(Unsettled added) {
        int bucket = bucketOf(added.item);
        added.item.isDeferred = false;
        added.item.isTracked = isPerKey();
        highestOut[bucket] = Math.max(isOpen(bucket, null, 0) ? -1 : highestOut[bucket], added.item.position);
        unsettled.add(added);
    }

    /** @param isOnly whether no other delivery is settled together with this one */
    void settled(Unsettled one, Settlement how, boolean isOnly, long nowMillis) {
        boolean isGuilty =
                !one.holdsBucketOnly() && trials.settled(one, how, isOnly, retries.isLastAttempt(one.item), nowMillis);
        if (how == Settlement.DEFER) {
            one.item.isDeferred = true;
            return;
        }
        unsettled.remove(one);
        if (one.holdsBucketOnly()) {
            return;
        } else if (how == Settlement.ACK) {
            acknowledged(one.item);
        } else {
            addReady(one.item); // A rejected message also counts as ready, until the queue dead-letters it.
            if (how == Settlement.DEPARTURE) {
                retries.returned(one.item, isGuilty ? Settlement.REQUEUE : Settlement.RELEASE, nowMillis);
            } else if (how != Settlement.REJECT) {
                retries.returned(one.item, how, nowMillis);
            }
        }
    }

    private void acknowledged(Item item) {
        require(!promisesOrder || item.position > lastAcknowledged[item.key], "3: out of order", item.position);
        lastAcknowledged[item.key] = item.position;
        trials.left(item);
    }

    /** How long the queue may set the message at this position aside; 0 unless it is a ready suspect. */
    long maxSetAsideMillis(long position) {
        return readyByKey.stream()
                .mapToLong(list -> trials.maxSetAsideMillis(list.get(position)))
                .max()
                .orElse(0);
    }

    // Members.

    static String idOf(QueueConsumer consumer) {
        String id = consumer.options().id();
        return id != null
                ? id
                : "amq.member-" + Long.toHexString(consumer.options().token());
    }

    Map<String, QueueConsumer> activeConsumers() {
        Map<String, QueueConsumer> active = new HashMap<>();
        for (QueueConsumer consumer : consumers) {
            active.merge(idOf(consumer), consumer, (old, next) -> next.priority() > old.priority() ? next : old);
        }
        return active;
    }

    /** Restarts all grace periods, as a new leader does for each member of its assignment table. */
    void restartGracePeriods() {
        disconnectedAt.clear();
    }

    /** Checks which members are present after a call, and their shares of the buckets. */
    void checkMembers(Assignment before, Assignment after, long nowMillis) {
        Map<String, QueueConsumer> active = activeConsumers();
        disconnectedAt.keySet().removeAll(active.keySet());
        int present = active.size();
        for (Assignment.Member member : before.members()) {
            if (member.present() && !active.containsKey(member.id())) {
                long since = disconnectedAt.computeIfAbsent(member.id(), id -> nowMillis);
                boolean inGrace = member.named() && nowMillis < since + settings.graceMillis();
                Assignment.Member now = after.member(member.id());
                require(inGrace == (now != null && now.present()), "wrong grace period", member);
                present += inGrace ? 1 : 0;
            }
        }
        long total = 0;
        for (Assignment.Member member : after.members()) {
            total += member.present() ? member.weight() : 0;
            present -= member.present() ? 1 : 0;
            require(
                    member.present() || nowMillis < member.leftAtMillis() + settings.ttlMillis(),
                    "remembered too long",
                    member);
        }
        require(present == 0, "wrong members", after.members());
        active.forEach((id, consumer) -> require(
                after.member(id).weight()
                        == settings.operatorWeights()
                                .getOrDefault(id, consumer.options().weight()),
                "wrong weight",
                id));
        int least = 0;
        for (Assignment.Member member : after.members()) {
            double share = member.present() ? (double) settings.buckets() * member.weight() / total : 0;
            require(Math.abs(after.bucketsOf(member.id()) - share) < 1, "5: not its share", member);
            least += Math.max(0, after.bucketsOf(member.id()) - before.bucketsOf(member.id()));
        }
        if (total > 0 && remembersNone(before) && remembersNone(after)) {
            require(after.forEachMove(before, (bucket, from, to) -> {}) == least, "6: moved too much", after);
        }
    }

    static boolean remembersNone(Assignment assignment) {
        return assignment.members().stream().allMatch(Assignment.Member::present);
    }

    /** Checks that no consumer is idle while it could get a message. */
    void checkBusy(Assignment assignment, long knownParked, long nowMillis) {
        Map<String, QueueConsumer> active = activeConsumers();
        for (QueueConsumer consumer : consumers) {
            boolean isFull = consumer.wantsCredit()
                    || consumer.windowBytes() <= 0
                    || consumer.unacknowledged() >= smallestWindow(consumer)
                    || (consumer.prefetch() > 0 && consumer.unacknowledged() >= consumer.prefetch());
            require(consumer.hasRoom() || isFull || consumer.isHeldBack(), "4: has no capacity", consumer);
        }
        for (int key = 0; key < keys.count(); key++) {
            if (isNextInLine(key)) {
                for (QueueConsumer consumer : active.values()) {
                    if (consumer.hasRoom() && owns(assignment, consumer, bucketOfKey[key])) {
                        checkWait(key, consumer, knownParked, nowMillis);
                    }
                }
            }
        }
    }

    /** The number of unsettled deliveries from which the queue may give a consumer no more, whatever its prefetch limit. */
    private int smallestWindow(QueueConsumer consumer) {
        if (consumer.options().concurrency() > 0) {
            return consumer.options().concurrency();
        }
        boolean isUnlimited = consumer.prefetch() == 0 && !consumer.needsCredit();
        boolean movesByLag = settings.balance() == Balance.AUTO || settings.balance() == Balance.FREE;
        return hasTenants() || (isUnlimited && movesByLag) ? MIN_WINDOW : Integer.MAX_VALUE;
    }

    /** Checks that there is a reason why a consumer with capacity has not got the first message of its key. */
    private void checkWait(int key, QueueConsumer consumer, long knownParked, long nowMillis) {
        long oldest = nextInLineOf(key);
        if (!mayGet(consumer, key, oldest) || hasMostKeysInFlight(key)) {
            return;
        }
        require(
                trials.maySuspectTenantOf(key)
                        || mayAwaitUnread(bucketOfKey[key], consumer, knownParked)
                        || capacities.mayHoldBack(key)
                        || (headStarts.mayWait(keys.tenantOf(key), nowMillis) && hasOtherTenantMessages(key)),
                "4: not delivered",
                oldest);
    }

    private boolean hasOtherTenantMessages(int key) {
        return IntStream.range(0, keys.count()).anyMatch(other -> !shareTenant(key, other) && first(other) != null);
    }

    /**
     * Whether a bucket may be blocked by a requeued message of a parked key. Until the queue has loaded that message
     * and read its key, it waits for the bucket's holder like any other.
     */
    private boolean mayAwaitUnread(int bucket, QueueConsumer consumer, long knownParked) {
        List<Item> parked =
                ready().stream().filter(item -> retries.isParked(item.key)).toList();
        return !isPerKey()
                && knownParked < parked.size()
                && parked.stream()
                        .anyMatch(item -> bucketOf(item) == bucket && !isOpen(bucket, consumer, item.position));
    }

    boolean owns(Assignment assignment, QueueConsumer consumer, int bucket) {
        if (lenders().contains(assignment.ownerOf(bucket))) {
            return ElasticMember.of(consumer).borrows();
        }
        return settings.balance() == Balance.FREE || idOf(consumer).equals(assignment.ownerOf(bucket));
    }

    /** The ids of the members that lend their buckets. {@code LendingTest} checks when they do. */
    Set<String> lenders() {
        return consumers.stream()
                .filter(consumer -> ElasticMember.of(consumer).lends())
                .map(ElasticModel::idOf)
                .collect(Collectors.toCollection(HashSet::new));
    }

    void checkParked(StuckFigures figures, long nowMillis) {
        require(!retries.release(nowMillis), "9: a delay has outlasted its time", nowMillis);
        int limit = capacities.maxParkedKeys;
        require(figures.parkedKeys() == Math.min(retries.parkedKeys(), limit), "9: wrong parked keys", figures);
        require((figures.heldBuckets() > 0) == (retries.parkedKeys() > limit), "9: wrong held buckets", figures);
        counts.add("buckets held for lack of memory", figures.heldBuckets());
        require(
                figures.pausedKeys()
                        == IntStream.range(0, bucketOfKey.length)
                                .filter(retries::isPaused)
                                .count(),
                "9: wrong paused keys",
                figures);
    }

    /** Checks what operators see. */
    void checkSnapshot(ElasticSnapshot snapshot) {
        int[] ready = new int[settings.buckets()];
        int[] out = new int[settings.buckets()];
        ready().forEach(item -> ready[bucketOf(item)]++);
        unsettled.forEach(one -> out[bucketOf(one.item)]++);
        Map<String, Integer> readyByOwner = new HashMap<>();
        for (ElasticSnapshot.Bucket bucket : snapshot.buckets()) {
            require(
                    bucket.ready() == ready[bucket.number()] && bucket.unsettled() == out[bucket.number()],
                    "wrong counts",
                    bucket);
            readyByOwner.merge(
                    settings.balance() == Balance.FREE ? bucket.holder() : bucket.owner(),
                    bucket.ready(),
                    Integer::sum);
        }
        for (ElasticSnapshot.Member member : snapshot.members()) {
            require(member.ready() == readyByOwner.getOrDefault(member.id(), 0), "wrong backlog", member);
        }
    }
}

package io.jumpmq.broker.queue.elastic.members;

import io.jumpmq.broker.queue.backlog.QueueOutput;
import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.consumer.RoundRobin;
import io.jumpmq.broker.queue.delivery.AssignmentNumbers;
import io.jumpmq.broker.queue.delivery.Dispatcher;
import io.jumpmq.broker.queue.elastic.lines.Buckets;
import io.jumpmq.broker.queue.elastic.turns.Owner;
import io.jumpmq.broker.queue.elastic.turns.Turns;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.ring.Assignment;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Groups an elastic queue's consumers into members, and gives each bucket the owner that the {@link Roster} names. */
public final class ElasticMembers implements Dispatcher {
    private static final Comparator<QueueConsumer> BY_PRIORITY =
            Comparator.comparingInt(QueueConsumer::priority).reversed();

    /**
     * When a bucket has no owner, its message goes to the least busy of at most this many consumers. The next delivery
     * compares the consumers that follow them in the rotation.
     */
    private static final int MAX_COMPARED = 64;

    private final Roster roster;
    private final ConsumerWindows windows;

    private @Nullable AssignmentHeaders headers;

    private final AssignmentNumbers numbers;
    private final QueueOutput output;
    private final Buckets buckets;
    private final Map<String, ElasticMember> byId = new HashMap<>();

    /** The rotation of active consumers for the buckets in the pool. */
    private final RoundRobin turns = new RoundRobin();

    /** The members that have a consumer or are in their grace period, the oldest first. Any thread may read it. */
    private volatile List<ElasticMember> present = List.of();

    /** The members that have a consumer and own buckets. */
    private List<ElasticMember> working = List.of();

    private @Nullable ElasticMember leastBehind;
    private int leastBehindUses;
    private @Nullable QueueConsumer exclusive;
    private long lastToken;
    private int deliveriesSinceFade;
    private long bucketsMoved;
    private boolean hasLenders;

    public ElasticMembers(ElasticSettings settings, Buckets buckets, QueueStorage storage, QueueOutput output) {
        this.roster = new Roster(settings, storage.log()::saveTable, output::report);
        this.windows = new ConsumerWindows(buckets, settings);
        this.buckets = buckets;
        this.output = output;
        this.numbers = new AssignmentNumbers(storage, AssignmentHeaders.BLOCK, () -> {
            working.forEach(member -> resume(member.active()));
            output.wake();
        });
    }

    public Roster roster() {
        return roster;
    }

    public ConsumerWindows windows() {
        return windows;
    }

    /** Null until a consumer asks for assignment headers. */
    public @Nullable AssignmentHeaders headers() {
        return headers;
    }

    /** Applies new settings with the next {@link #review}. */
    public void adopt(ElasticSettings settings) {
        roster.adopt(settings);
        windows.adopt(settings);
    }

    public long nextDeadline() {
        return Math.min(roster.nextDeadline(), windows.nextDeadline());
    }

    @Override
    public void add(QueueConsumer consumer) {
        exclusive = consumer.exclusive() ? consumer : null;
        ElasticMember member = member(idOf(consumer.options()));
        if (headers == null && consumer.options().assignmentHeaders()) {
            headers = new AssignmentHeaders(buckets.size(), numbers, output::keysVersion);
        }
        consumer.join(member);
        member.consumers().add(consumer);
        member.consumers().sort(BY_PRIORITY);
        activate(member);
    }

    private String idOf(MemberOptions options) {
        String id = options.id();
        return id != null
                ? id
                : MemberOptions.ANONYMOUS_PREFIX + "member-"
                        + Long.toHexString(options.token() == 0 ? ++lastToken : options.token());
    }

    private ElasticMember member(String id) {
        return byId.computeIfAbsent(id, added -> new ElasticMember(added, buckets.turns()));
    }

    @Override
    public void remove(List<QueueConsumer> leaving) {
        exclusive = leaving.contains(exclusive) ? null : exclusive;
        if (headers != null) {
            headers.forget(leaving);
        }
        for (QueueConsumer consumer : leaving) {
            ElasticMember member = Objects.requireNonNull(ElasticMember.of(consumer));
            member.consumers().remove(consumer);
            activate(member);
        }
    }

    private void activate(ElasticMember member) {
        QueueConsumer before = member.active();
        if (before != null) {
            turns.exit(before);
        }
        member.activate();
        windows.apply(member);
        QueueConsumer active = member.active();
        if (active == null) {
            roster.disconnect(member.id());
        } else {
            turns.enter(active);
            roster.connect(member.id(), active.options());
        }
    }

    /** Applies the changes of membership that are due. */
    public void review(long nowMillis) {
        if (headers != null) {
            numbers.reserve(nowMillis);
        }
        if (roster.nextDeadline() <= nowMillis) {
            reviewRoster(nowMillis);
        }
    }

    /** Widens the windows of silent consumers. The caller must deliver before it next measures lag. Otherwise a consumer
     * that hangs would have room at that moment, and seem idle. */
    public void reviewWindows(long nowMillis) {
        if (windows.nextDeadline() <= nowMillis) {
            windows.review(present, this::resume, nowMillis);
        }
    }

    private void reviewRoster(long nowMillis) {
        Assignment before = roster.assignment();
        if (!roster.review(nowMillis)) {
            return;
        }
        Assignment after = roster.assignment();
        if (!buckets.isFree()) {
            after.forEachMove(before, (bucket, from, to) -> bucketsMoved += from != null && to != null ? 1 : 0);
        }
        List<ElasticMember> members = after.members().stream()
                .filter(Assignment.Member::present)
                .map(member -> member(member.id()))
                .toList();
        byId.clear();
        working = new ArrayList<>();
        for (ElasticMember member : members) {
            byId.put(member.id(), member);
            boolean works = member.active() != null && (buckets.isFree() || after.bucketsOf(member.id()) > 0);
            member.consumers().forEach(consumer -> consumer.setStandingBy(!works || consumer != member.active()));
            if (works) {
                working.add(member);
                resume(member.active());
                windows.planReview(member.active(), nowMillis);
            }
        }
        present = members;
        leastBehind = null;
        if (roster.balance() != Balance.AUTO || members.size() < 2) {
            members.forEach(member -> member.setLending(false, true));
        }
        assignBuckets(nowMillis);
    }

    /** Gives each bucket its owner, after the assignment has changed, or which members lend or borrow. */
    public void assignBuckets(long nowMillis) {
        Assignment assignment = roster.assignment();
        hasLenders = present.stream().anyMatch(ElasticMember::lends);
        buckets.reassign(bucket -> byId.get(assignment.ownerOf(bucket)), nowMillis);
        if (hasLenders) {
            present.forEach(member -> resume(member.active()));
        }
    }

    private boolean usesPool() {
        return hasLenders || buckets.isFree();
    }

    /** Whether a consumer that may get an owner's messages has room. Unlike {@link #withCapacity}, it changes nothing. */
    public boolean hasRoom(Owner owner) {
        return hasConsumer(owner, QueueConsumer::hasRoom);
    }

    /** As {@link #hasRoom}, for a consumer that {@linkplain #awaitsNumbers awaits no numbers}. */
    public boolean canDeliver(Owner owner) {
        return hasConsumer(owner, this::hasCapacity);
    }

    private boolean hasConsumer(Owner owner, Predicate<QueueConsumer> condition) {
        if (owner != buckets.turns().pool()) {
            QueueConsumer active = owner.active();
            return active != null && condition.test(active);
        }
        return present.stream().anyMatch(member -> member.borrows() && hasConsumer(member, condition));
    }

    /** The caller must have checked that the message may leave. */
    @Override
    public @Nullable QueueConsumer next(QueueEntry entry) {
        return takingTurn(buckets.get(entry.bucket()).owner());
    }

    /** As {@link #withCapacity}, for the consumer whose turn it is. */
    private @Nullable QueueConsumer takingTurn(@Nullable Owner owner) {
        QueueConsumer consumer;
        do {
            consumer = owner == null ? null : withCapacity(owner);
        } while (consumer != null && !consumer.takesTurn());
        return consumer;
    }

    /**
     * The consumer that gets the next message of this member's buckets, or of the buckets without an owner if the
     * owner is the pool. Null if none has capacity.
     */
    public @Nullable QueueConsumer withCapacity(Owner owner) {
        if (owner != buckets.turns().pool()) {
            QueueConsumer active = owner.active();
            return active != null && hasCapacity(active) ? active : null;
        }
        QueueConsumer first = firstWithCapacity();
        QueueConsumer best = first;
        QueueConsumer consumer = first;
        for (int compared = 1;
                best != null && consumer != null && burden(best) > 0 && compared < MAX_COMPARED;
                compared++) {
            sendToEnd(consumer);
            consumer = firstWithCapacity();
            if (consumer == null || consumer == first) {
                break;
            }
            best = burden(consumer) < burden(best) ? consumer : best;
        }
        return best;
    }

    /** The consumer whose turn it is, among those of the highest priority that have capacity. */
    private @Nullable QueueConsumer firstWithCapacity() {
        QueueConsumer consumer = turns.first();
        while (consumer != null
                && !(hasCapacity(consumer)
                        && Objects.requireNonNull(ElasticMember.of(consumer)).borrows())) {
            turns.leave(consumer);
            consumer = turns.first();
        }
        return consumer;
    }

    /**
     * A score for choosing the consumer of a bucket without an owner; the lowest wins. It prefers the fewest unsettled
     * deliveries, and then a member that is not slow.
     */
    private static long burden(QueueConsumer consumer) {
        return 2L * consumer.unacknowledged()
                + (Objects.requireNonNull(ElasticMember.of(consumer)).isSlow() ? 1 : 0);
    }

    private void sendToEnd(QueueConsumer consumer) {
        turns.leave(consumer);
        turns.join(consumer);
    }

    private boolean hasCapacity(QueueConsumer consumer) {
        return consumer.hasRoom() && !awaitsNumbers(consumer);
    }

    /**
     * Whether the consumer must wait until the queue has safely reserved more values for the {@code x-assignment}
     * header.
     */
    public boolean awaitsNumbers(QueueConsumer consumer) {
        return consumer.options().assignmentHeaders() && !numbers.hasNext();
    }

    @Override
    public void served(QueueConsumer consumer, long nowMillis) {
        if (usesPool()) {
            sendToEnd(consumer);
        }
        if (buckets.isFree()) {
            ElasticMember served = Objects.requireNonNull(ElasticMember.of(consumer));
            served.setDelivered(served.delivered() + 1);
            if (++deliveriesSinceFade >= Turns.AVERAGED_MESSAGES * byId.size()) {
                deliveriesSinceFade = 0;
                byId.values().forEach(member -> member.setDelivered(member.delivered() / 2));
            }
        }
    }

    @Override
    public void resume(@Nullable QueueConsumer consumer) {
        ElasticMember member = ElasticMember.of(consumer);
        if (consumer != null && member != null) {
            windows.apply(member);
            buckets.turns().awake().wake(member);
            if (usesPool()) {
                sendToEnd(consumer);
                buckets.turns().awake().wake(buckets.turns().pool());
            }
        }
    }

    @Override
    public @Nullable QueueConsumer active() {
        return exclusive;
    }

    /**
     * Estimates the backlog that the queue would have if every member had the backlog of the least backlogged one.
     * Publishers are throttled by this number, so a slow member does not slow down the others.
     */
    public long commonLag() {
        if (buckets.isFree()) {
            return working.isEmpty() ? 0 : buckets.turns().pool().ready();
        }
        // One search for as many calls as there are members keeps the cost of a call constant.
        if (leastBehind == null || ++leastBehindUses > working.size()) {
            leastBehindUses = 0;
            leastBehind = null;
            for (ElasticMember member : working) {
                boolean isLess = !member.lends() && (leastBehind == null || member.lag() < leastBehind.lag());
                leastBehind = isLess ? member : leastBehind;
            }
        }
        return leastBehind == null ? 0 : (long) leastBehind.lag() * working.size();
    }

    /** Any thread may call it. */
    public List<ElasticMember> present() {
        return present;
    }

    /** The member with this id; null unless it is present. */
    public @Nullable ElasticMember find(String id) {
        return byId.get(id);
    }

    public long bucketsMoved() {
        return bucketsMoved;
    }
}

package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.delivery.DeliveryControl;
import io.jumpmq.broker.queue.delivery.UnackedMessages;
import io.jumpmq.broker.queue.elastic.balancing.ArrivalTimes;
import io.jumpmq.broker.queue.elastic.keys.MessageKeys;
import io.jumpmq.broker.queue.elastic.lines.BucketEntry;
import io.jumpmq.broker.queue.elastic.lines.Buckets;
import io.jumpmq.broker.queue.elastic.lines.MessageLine;
import io.jumpmq.broker.queue.elastic.members.ElasticMember;
import io.jumpmq.broker.queue.elastic.members.ElasticMembers;
import io.jumpmq.broker.queue.elastic.paging.BucketLoads;
import io.jumpmq.broker.queue.log.MessageLog;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.retry.KeyState;
import io.jumpmq.broker.queue.stats.BacklogTrend;
import io.jumpmq.broker.queue.stats.LateMessage;
import io.jumpmq.broker.queue.stats.Obstacle;
import io.jumpmq.broker.queue.stats.TenantFigures;
import io.jumpmq.broker.queue.stats.Verdict;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds an elastic queue's {@link LateMessage}. It measures only waits, and knows no cause but those that the
 * {@link DeliveryRule} names, so it also sees a stall that no other verdict covers. It costs O(tenants) while a message is late.
 */
final class LateMessages {
    private static final long STANDSTILL_MILLIS = 60_000;

    private record Candidate(MessageLine line, Verdict.Age age, Obstacle obstacle, boolean isRequested) {
        /** Whether operators know of its cause anyway, so that it must hide no other wait. */
        boolean isKnown() {
            return isRequested || obstacle == Obstacle.TENANT;
        }

        boolean goesBefore(@Nullable Candidate other) {
            return other == null
                    || (isKnown() == other.isKnown()
                            ? line.headPosition() < other.line.headPosition()
                            : other.isKnown());
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // The key is never changed, and names are not compared.
    private record Name(
            long position, byte @Nullable [] key, @Nullable String tenant) {}

    private final Buckets buckets;
    private final ElasticMembers members;
    private final DeliveryRule rule;
    private final DeliveryControl control;
    private final ArrivalTimes arrivals;
    private final MessageKeys keys;
    private final MessageLog log;
    private final IntSupplier backlog;
    private final InheritedBacklog inherited;
    private final BucketLoads loads;
    private final boolean hasTenants;
    private final BacklogTrend trend = new BacklogTrend();

    /** The latest late message whose key is known. */
    private Name name = new Name(-1, null, null);

    private boolean isReading;

    // Since when a consumer has had room while none got a message, and the number of deliveries until then.
    private long idleSinceMillis = QueueEntry.NEVER;
    private long deliveries;

    /** Since when the queue has had a backlog and delivered nothing. */
    private long unservedSinceMillis = QueueEntry.NEVER;

    /** @param backlog supplies the number of ready messages whose keys are not parked */
    LateMessages(
            Buckets buckets,
            ElasticMembers members,
            DeliveryRule rule,
            DeliveryControl control,
            ArrivalTimes arrivals,
            MessageKeys keys,
            MessageLog log,
            IntSupplier backlog,
            InheritedBacklog inherited,
            BucketLoads loads) {
        this.buckets = buckets;
        this.members = members;
        this.rule = rule;
        this.control = control;
        this.arrivals = arrivals;
        this.keys = keys;
        this.log = log;
        this.backlog = backlog;
        this.inherited = inherited;
        this.loads = loads;
        this.hasTenants = members.roster().hasTenants();
    }

    /** Stands for a backlog of unknown age that the queue has not begun to read; null if there is none. */
    @Nullable LateMessage atStart(long nowMillis) {
        return hasUnmeasuredBacklog()
                ? LateMessage.whileLoading(arrivals.age(buckets.firstUnparkedPosition(), nowMillis), progress())
                : null;
    }

    /**
     * Null if no message is late. To be called every few seconds.
     *
     * @param verdict what the queue would say otherwise
     */
    @Nullable LateMessage find(UnackedMessages unacked, Verdict verdict, long nowMillis) {
        sample(nowMillis);
        Verdict.Age oldest = arrivals.age(buckets.firstUnparkedPosition(), nowMillis);
        if (isLoading(nowMillis)) {
            return LateMessage.whileLoading(oldest, progress());
        }
        Predicate<Verdict.Age> isOld = age -> age.millis() >= LateMessage.LATE_MILLIS;
        Candidate late = isOld.test(oldest) ? new Search(unacked, isOld, nowMillis).run() : null;
        // Messages that expire or are dropped never grow old, so the time without any delivery counts as their wait.
        long unservedMillis = nowMillis - Math.min(unservedSinceMillis, nowMillis);
        if (late == null && unservedMillis >= LateMessage.LATE_MILLIS) {
            late = new Search(unacked, age -> true, nowMillis).run();
        }
        // The earlier leader may have found these messages late.
        if (late == null && hasUnmeasuredBacklog() && verdict.namesNoCause()) {
            late = new Search(unacked, Verdict.Age::isSinceStart, nowMillis).run();
        }
        if (late == null) {
            name = new Name(-1, null, null);
            return null;
        }
        learnName(late.line);
        boolean isStandstill = !late.isRequested
                && Math.max(late.age.millis(), unservedMillis) >= STANDSTILL_MILLIS
                && idleSinceMillis <= nowMillis - STANDSTILL_MILLIS;
        QueueEntry awaited = late.obstacle == Obstacle.ORDER ? oldestInBucket(late.line, unacked) : null;
        return new LateMessage(
                late.age,
                name.key,
                name.tenant,
                late.obstacle,
                awaited == null ? null : shortKeyOf(awaited.message()),
                late.isRequested,
                trend.isShrinking(nowMillis) && unservedMillis < LateMessage.LATE_MILLIS,
                isStandstill,
                null);
    }

    /** Whether a ready message has waited for this long. A postponed one counts from its due time. */
    boolean hasWaited(long millis, UnackedMessages unacked, long nowMillis) {
        return arrivals.ageMillis(buckets.firstUnparkedPosition(), nowMillis) >= millis
                && new Search(unacked, age -> age.millis() >= millis, nowMillis).run() != null;
    }

    /** Whether the message at a position would be late by its age, or may have been under an earlier leader. */
    boolean mayBeOld(long position, long nowMillis) {
        return arrivals.ageMillis(position, nowMillis) >= LateMessage.LATE_MILLIS || inherited.isUnmeasured(position);
    }

    private boolean hasUnmeasuredBacklog() {
        return inherited.isUnmeasured(buckets.firstUnparkedPosition());
    }

    /** Whether a consumer has room, while the queue works through inherited messages whose keys turn out to wait. */
    private boolean isLoading(long nowMillis) {
        return inherited.hasRestoredLately(nowMillis)
                && inherited.includes(buckets.firstUnparkedPosition())
                && (inherited.isSliceOver() || loads.isInFlight())
                && members.present().stream().anyMatch(members::hasRoom);
    }

    private LateMessage.Loading progress() {
        return new LateMessage.Loading(inherited.restoredKeys(), backlog.getAsInt());
    }

    /** The oldest unsettled delivery in the line's bucket. A delivery of the message's own key goes first. */
    private @Nullable QueueEntry oldestInBucket(MessageLine line, UnackedMessages unacked) {
        List<QueueEntry> running = unacked.entries()
                .filter(entry -> entry instanceof BucketEntry held
                        && held.bucket() == line.shared().bucket().number())
                .sorted(Comparator.comparingLong(QueueEntry::position))
                .toList();
        return running.stream()
                .filter(entry -> Arrays.equals(shortKeyOf(entry.message()), name.key))
                .findFirst()
                .or(() -> running.stream().findFirst())
                .orElse(null);
    }

    private byte[] shortKeyOf(Message message) {
        return KeyState.shortened(keys.bytesOf(message));
    }

    private void sample(long nowMillis) {
        boolean hasRoom = members.present().stream().anyMatch(members::hasRoom);
        if (!hasRoom || deliveries != buckets.turns().deliveries()) {
            idleSinceMillis = QueueEntry.NEVER;
        }
        idleSinceMillis = hasRoom ? Math.min(idleSinceMillis, nowMillis) : idleSinceMillis;
        int size = backlog.getAsInt();
        if (size == 0 || deliveries != buckets.turns().deliveries()) {
            unservedSinceMillis = QueueEntry.NEVER;
        }
        unservedSinceMillis = size > 0 ? Math.min(unservedSinceMillis, nowMillis) : unservedSinceMillis;
        deliveries = buckets.turns().deliveries();
        trend.sample(size, nowMillis);
    }

    /** One search for the late message. */
    private final class Search {
        private final Set<QueueConsumer> extended;
        private final Predicate<Verdict.Age> isLate;
        private final long nowMillis;
        private @Nullable Candidate best;

        Search(UnackedMessages unacked, Predicate<Verdict.Age> isLate, long nowMillis) {
            this.extended = unacked.extendedConsumers();
            this.isLate = isLate;
            this.nowMillis = nowMillis;
        }

        @Nullable Candidate run() {
            buckets.unsorted().awaitingLoads().forEach(this::consider);
            buckets.table().visitByAge(line -> {
                boolean goesOn = consider(line.front());
                if (goesOn) {
                    line.unparkedParts().stream()
                            .filter(part -> part != line.front())
                            .forEach(this::consider);
                }
                return goesOn;
            });
            return best;
        }

        /** Returns whether the tenant's lines with newer messages can still have a better candidate. */
        private boolean consider(MessageLine line) {
            if ((best != null && !best.isKnown() && best.line.headPosition() < line.headPosition())
                    || !isLate.test(arrivals.age(line.headPosition(), nowMillis))) {
                return false;
            }
            Candidate candidate = candidateOf(line, isLate, extended, nowMillis);
            if (candidate != null && candidate.goesBefore(best)) {
                best = candidate;
            }
            return candidate == null || !candidate.obstacle.stopsLaterMessages();
        }
    }

    /** Null unless the line's first message has an age that counts as late. */
    private @Nullable Candidate candidateOf(
            MessageLine line, Predicate<Verdict.Age> isLate, Set<QueueConsumer> extended, long nowMillis) {
        Verdict.Age age = arrivals.age(line.headPosition(), nowMillis);
        if (line.delayedUntilMillis() > nowMillis - age.millis()) {
            age = new Verdict.Age(nowMillis - line.delayedUntilMillis(), false);
        }
        if (!isLate.test(age)) {
            return null;
        }
        Obstacle obstacle = rule.waitOf(line, nowMillis);
        return new Candidate(line, age, obstacle, isRequested(obstacle, line, extended, nowMillis));
    }

    private boolean isRequested(Obstacle obstacle, MessageLine line, Set<QueueConsumer> extended, long nowMillis) {
        return switch (obstacle) {
            case TENANT ->
                !line.shared().tenant().hasOutage()
                        && line.shared().tenant().restraint(nowMillis) != TenantFigures.Hold.TRIAL;
            case GATE -> true;
            case QUEUE -> !control.isPaused(DeliveryControl.Pause.UNKNOWN_KEY);
            case ORDER -> extended.contains(line.shared().bucket().holder());
            // A member without a consumer keeps its buckets for the grace period that the queue was declared with.
            case CONSUMER ->
                line.shared().bucket().owner() instanceof ElasticMember member
                        && (member.active() == null || extended.contains(member.active()));
            case SORTING, MEMORY, DISK, NONE -> false;
        };
    }

    /** A paged-out message is read for its key. Until the next call, the name is still that of the previous late message. */
    private void learnName(MessageLine line) {
        long position = line.headPosition();
        BucketEntry head = line.head();
        if (head != null) {
            name = nameOf(position, head.message());
        } else if (name.position != position && !isReading) {
            isReading = true;
            log.read(position, 1, 1, loaded -> {
                isReading = false;
                name = loaded.messages().stream()
                        .filter(stored -> stored.position() == position)
                        .map(stored -> nameOf(position, stored.message()))
                        .findFirst()
                        .orElse(new Name(position, null, null));
            });
        }
    }

    private Name nameOf(long position, Message message) {
        return new Name(position, shortKeyOf(message), hasTenants ? keys.tenantOf(message) : null);
    }
}

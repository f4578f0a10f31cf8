package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.queue.delivery.UnackedMessages;
import io.jumpmq.broker.queue.elastic.balancing.ArrivalTimes;
import io.jumpmq.broker.queue.elastic.balancing.Interruptions;
import io.jumpmq.broker.queue.elastic.balancing.Interruptions.Phase;
import io.jumpmq.broker.queue.elastic.balancing.LagBalancer;
import io.jumpmq.broker.queue.elastic.balancing.LagMeter;
import io.jumpmq.broker.queue.elastic.balancing.Lending;
import io.jumpmq.broker.queue.elastic.balancing.OvertakenMembers;
import io.jumpmq.broker.queue.elastic.diagnosis.Diagnosis;
import io.jumpmq.broker.queue.elastic.diagnosis.MissingKeys;
import io.jumpmq.broker.queue.elastic.diagnosis.UsefulConsumers;
import io.jumpmq.broker.queue.elastic.diagnosis.VerdictEvents;
import io.jumpmq.broker.queue.elastic.lines.Buckets;
import io.jumpmq.broker.queue.elastic.members.ElasticMember;
import io.jumpmq.broker.queue.elastic.members.ElasticMembers;
import io.jumpmq.broker.queue.index.PositionList;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stats.ElasticFigures;
import io.jumpmq.broker.queue.stats.LateMessage;
import io.jumpmq.broker.queue.stats.OutageFigures;
import io.jumpmq.broker.queue.stats.PausePeriod;
import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.broker.queue.stats.Verdict.Kind;
import io.jumpmq.metrics.QueueEvent;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Triggers the {@link LagMeter}'s measurements of an elastic queue (<i>rounds</i>). After each, it updates the {@link
 * Verdict} on whether the queue keeps up, and may move buckets. With {@link Balance#AUTO}, the queue's timer ends a
 * round each second while there are messages and several members. With {@link Balance#LOAD}, it does so while a member
 * fails. Otherwise no buckets move, and {@link #review} ends a round every few seconds.
 */
public final class LagControl {

    /**
     * A verdict, with the pause and the outage that it was reached on. Other threads must see them together.
     *
     * @param mayHideLateMessages whether old messages may have waited behind stuck keys, where no late message is looked for.
     *     They do not become younger if those keys recover before the next verdict
     */
    record Status(
            Verdict verdict,
            @Nullable PausePeriod pause,
            @Nullable OutageFigures outage,
            boolean mayHideLateMessages) {}

    private final LagMeter meter;
    private final Interruptions interruptions;
    private final Buckets buckets;
    private final ElasticMembers members;
    private final ArrivalTimes arrivals;
    private final VerdictEvents events;
    private final UsefulConsumers useful;
    private final MissingKeys missingKeys;
    private final LateMessages lateMessages;
    private final BooleanSupplier hasStuckKeys;

    /** The verdict of the last round. */
    private Verdict measured = Verdict.IDLE;

    /** A moving average of the number of members that have unsettled deliveries at the end of a round. */
    private double busyMembers;

    /**
     * How many consumers the verdict asks for during an interruption, whose backlog says nothing about that. At a limit, it
     * asks for as many as are busy. During a pause or an outage, it repeats what it asked for before.
     */
    private int neededInInterruption;

    private volatile Status status = new Status(Verdict.IDLE, null, null, false);

    private volatile long expectedWaitMillis;
    private volatile boolean exceedsExpectedWait;
    private volatile long oldestMillis;
    private volatile long troubleSinceMillis;
    private long missesConsumerSinceMillis = QueueEntry.NEVER;

    /** The moves that end the waits which the last round has found under a limit. */
    private Map<Integer, String> overtakenMoves = Map.of();

    LagControl(
            Buckets buckets,
            ElasticMembers members,
            ArrivalTimes arrivals,
            Interruptions interruptions,
            UsefulConsumers useful,
            MissingKeys missingKeys,
            LateMessages lateMessages,
            BooleanSupplier hasStuckKeys,
            Consumer<QueueEvent> events) {
        this.lateMessages = lateMessages;
        this.hasStuckKeys = hasStuckKeys;
        this.useful = useful;
        this.missingKeys = missingKeys;
        this.meter = new LagMeter(buckets, members, arrivals, interruptions);
        this.interruptions = interruptions;
        this.buckets = buckets;
        this.members = members;
        this.arrivals = arrivals;
        this.events = new VerdictEvents(events);
    }

    void adopt(QueueSettings settings) {
        useful.adopt(settings.limits());
        expectedWaitMillis = settings.expectedWaitMillis();
    }

    /** Whether the user has said how long messages wait, and the last verdict found none beyond that. Any thread may call it. */
    boolean waitsAsExpected() {
        return expectedWaitMillis > 0 && !exceedsExpectedWait;
    }

    void missesConsumerSince(long millis) {
        missesConsumerSinceMillis = millis;
    }

    private boolean exceedsExpectedWait(UnackedMessages unacked, long nowMillis) {
        return (missesConsumerSinceMillis <= nowMillis - expectedWaitMillis && activeMembers() == 0)
                || lateMessages.hasWaited(expectedWaitMillis, unacked, nowMillis)
                || unacked.entries()
                        .anyMatch(entry ->
                                entry.unsettledMillis(nowMillis) >= expectedWaitMillis && !unacked.isExtended(entry));
    }

    /** Keeps the verdict on a replaced backlog until the next one is reached. */
    void takeOver(LagControl replaced) {
        status = replaced.status;
        oldestMillis = replaced.oldestMillis;
        troubleSinceMillis = replaced.troubleSinceMillis;
    }

    /** Says that the queue loads the backlog that it has just recovered, until the first review finds out more. */
    void recovered(long nowMillis) {
        LateMessage unread = lateMessages.atStart(nowMillis);
        if (unread != null && status.verdict.kind() == Kind.KEEPS_UP) {
            troubleSinceMillis = nowMillis;
            status = new Status(status.verdict.with(unread), status.pause, status.outage, false);
        }
    }

    LagMeter meter() {
        return meter;
    }

    Interruptions interruptions() {
        return interruptions;
    }

    /** The age of the oldest ready or unsettled message when the verdict was updated. Any thread may call it. */
    long oldestMillis() {
        return oldestMillis;
    }

    /** See {@link ElasticFigures#troubleSinceMillis}. Any thread may call it. */
    long troubleSinceMillis() {
        return troubleSinceMillis;
    }

    /** The result of the last {@link #refresh}, without regard to stuck keys. Any thread may call it. */
    Status status() {
        return status;
    }

    /** Whether the backlog is not lag now; see {@link Interruptions}. */
    boolean isInterrupted() {
        return interruptions.phase() != Phase.NONE;
    }

    /** Whether {@link #review} must be called again, even if the queue stays idle. Any thread may call it. */
    public boolean awaitsReview() {
        return status.verdict.kind() != Kind.KEEPS_UP || events.hasOpenReport();
    }

    /** Updates the verdict with the states that need no measurement. */
    void refresh(UnackedMessages unacked, long nowMillis) {
        updateInterruptions(unacked, nowMillis);
        updateVerdict(unacked, nowMillis);
    }

    /** Also ends a recovery that is complete. */
    private void updateVerdict(UnackedMessages unacked, long nowMillis) {
        long waitedMillis = Math.max(
                measured.lagMillis(), arrivals.ageMillis(buckets.table().firstLagPosition(), nowMillis));
        if (waitedMillis <= meter.toleranceMillis()) {
            interruptions.caughtUp();
        }
        long oldestReady = buckets.firstPosition();
        boolean lacksConsumers = oldestReady != PositionList.NONE && activeMembers() == 0;
        int needed = isInterrupted()
                ? neededInInterruption
                : Math.max(
                        measured.neededConsumers(),
                        lacksConsumers && buckets.table().hasLag() ? 1 : 0);
        Kind kind = kindForWholeQueue(lacksConsumers);
        Verdict.Age oldest = arrivals.age(
                unacked.entries().mapToLong(QueueEntry::position).reduce(oldestReady, Math::min), nowMillis);
        oldestMillis = oldest.millis();
        Kind before = status.verdict.kind();
        if (before == Kind.KEEPS_UP || (before == Kind.NO_CONSUMERS) != (kind == Kind.NO_CONSUMERS)) {
            troubleSinceMillis = nowMillis;
        }
        Verdict verdict =
                kind == null ? measured.withNeededConsumers(needed) : Verdict.forWholeQueue(kind, needed, oldest);
        LateMessage late = lateMessages.find(unacked, verdict, nowMillis);
        boolean hasOldMessages = lateMessages.mayBeOld(oldestReady, nowMillis);
        exceedsExpectedWait = expectedWaitMillis > 0 && exceedsExpectedWait(unacked, nowMillis);
        // The oldest message may have a parked key, which exceedsExpectedWait leaves out.
        boolean mayExceedExpectedWait =
                !waitsAsExpected() || arrivals.ageMillis(oldestReady, nowMillis) >= expectedWaitMillis;
        Verdict withLate = late == null ? verdict : verdict.with(late);
        status = new Status(
                waitsAsExpected() ? verdict.withExpectedWait() : withLate,
                interruptions.pause(),
                interruptions.outage(),
                hasOldMessages && mayExceedExpectedWait && hasStuckKeys.getAsBoolean());
    }

    /** Also sets the number of needed consumers for an interruption. */
    private void updateInterruptions(UnackedMessages unacked, long nowMillis) {
        buckets.table().laggingTenants().forEach(tenant -> buckets.restraints().review(tenant, nowMillis));
        if (!isInterrupted()) {
            neededInInterruption = Math.min(status.verdict.neededConsumers(), activeMembers());
        }
        interruptions.update(
                unacked.count() > 0 || buckets.firstPosition() != PositionList.NONE,
                buckets.table().hasLag(),
                nowMillis);
        if (interruptions.phase() == Phase.OUTAGE || interruptions.phase() == Phase.RECOVERY) {
            neededInInterruption = Math.max(1, neededInInterruption); // Only a consumer can end an outage.
        } else if (interruptions.phase() == Phase.LIMIT) {
            neededInInterruption =
                    Math.max(1, Math.min((int) Math.ceil(busyMembers / Diagnosis.UTILISATION), activeMembers()));
        }
    }

    /**
     * Null if the measured verdict applies. At a limit or in a recovery, that can only be one about a stalled or
     * overtaken member, or failures.
     */
    private @Nullable Kind kindForWholeQueue(boolean lacksConsumers) {
        if (lacksConsumers && interruptions.phase() != Phase.PAUSE) {
            return Kind.NO_CONSUMERS;
        }
        return switch (interruptions.phase()) {
            case NONE -> null;
            case PAUSE -> Kind.PAUSED;
            case OUTAGE -> Kind.OUTAGE;
            case LIMIT -> measured.kind() == Kind.KEEPS_UP ? limit() : null;
            case RECOVERY -> measured.kind() == Kind.KEEPS_UP ? Kind.RECOVERING : null;
        };
    }

    private Kind limit() {
        return interruptions.isBackingOff() ? Kind.BACKING_OFF : Kind.LIMITED;
    }

    private int activeMembers() {
        return (int) members.present().stream()
                .filter(member -> member.active() != null)
                .count();
    }

    /** The next time at which {@link #balance} has work. */
    long nextDeadline(UnackedMessages unacked) {
        return mayMove() ? meter.roundEndMillis(unacked) : QueueEntry.NEVER;
    }

    /** Moves buckets if a round is due. {@link ElasticMembers#review} must have been called first. */
    void balance(UnackedMessages unacked, long nowMillis) {
        if (nextDeadline(unacked) <= nowMillis) {
            LagMeter.Round round = endRound(unacked, nowMillis);
            boolean delivers = interruptions.phase() != Phase.PAUSE && interruptions.phase() != Phase.OUTAGE;
            Map<Integer, String> moves = new HashMap<>();
            if (delivers && members.roster().balance() == Balance.AUTO) {
                moves.putAll(LagBalancer.moves(
                        round, members.roster().assignment(), members.roster().hasTenants(), arrivals, nowMillis));
            }
            if (delivers) {
                moves.putAll(meter.failures().tests(round, nowMillis));
            }
            moves.putAll(overtakenMoves);
            moves.putAll(meter.failures().moves(round, nowMillis));
            members.roster().move(moves);
            members.review(nowMillis);
            if (members.roster().balance() == Balance.AUTO
                    && Lending.review(
                            round.members(), members.windows(), buckets.turns().pool(), nowMillis)) {
                members.assignBuckets(nowMillis);
            }
        }
    }

    /** Ends a round, unless the queue's timer does that, and updates the verdict. To be called every few seconds. */
    public void review(UnackedMessages unacked, long nowMillis) {
        if (!mayMove() && meter.roundEndMillis(unacked) <= nowMillis) {
            endRound(unacked, nowMillis);
        } else {
            refresh(unacked, nowMillis);
        }
        events.review(status.verdict, interruptions, nowMillis);
    }

    private boolean mayMove() {
        Balance balance = members.roster().balance();
        return (balance == Balance.AUTO
                        || (balance == Balance.LOAD && meter.failures().mayMove()))
                && members.present().size() > 1;
    }

    private LagMeter.Round endRound(UnackedMessages unacked, long nowMillis) {
        long busy = members.present().stream()
                .filter(member -> member.unsettled() > 0)
                .count();
        busyMembers += (interruptions.phase() == Phase.LIMIT ? 1.0 / LagMeter.WINDOW : 1) * (busy - busyMembers);
        updateInterruptions(unacked, nowMillis);
        LagMeter.Round round = meter.endRound(unacked, nowMillis);
        OvertakenMembers overtaken = OvertakenMembers.find(buckets, members, interruptions.phase(), nowMillis);
        overtakenMoves = overtaken.moves();
        Verdict diagnosed = Diagnosis.of(round, members.roster().balance(), meter.failures(), overtaken);
        measured = missingKeys.applyTo(useful.applyTo(diagnosed, round), unacked);

        members.roster()
                .avoid(meter.failures()
                        .resting(round.toleranceMillis(), nowMillis)
                        .map(ElasticMember::id)
                        .collect(Collectors.toUnmodifiableSet()));
        updateVerdict(unacked, nowMillis);
        return round;
    }
}

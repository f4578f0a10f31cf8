package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.tenant.Tenant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the message that makes consumers go away. A message that was unsettled at two departures is a <i>suspect</i>.
 * The queue gives one suspect at a time a <i>trial</i>: it waits until a consumer has settled everything else, and then
 * sends it only that message. A departure during the trial is the message's failure; no other departure is.
 * If the departure has another likely cause, the queue repeats the trial instead. Either way, the other messages of its
 * tenant become suspects; see {@link SuspectTenants}.
 *
 * <p>A batch that fails as a whole does not name its bad message either, and so counts as a departure here.
 *
 * <p>Trials cost throughput, and the departures may have had another cause. So a trial, and the search through all
 * suspects, have a time limit. It grows with each further departure.
 */
public final class Suspects {
    /** Clients process deliveries roughly in order, so a departure counts only for this many, the oldest. */
    private static final int MAX_PER_DEPARTURE = 256;

    static final int DEPARTURES_OF_SUSPECT = 2;

    /** The time limits after two, three, four and more departures. */
    private static final long[] LIMIT_MILLIS = {5_000, 20_000, 80_000, 300_000};

    static final int MAX_DEPARTURES = DEPARTURES_OF_SUSPECT + LIMIT_MILLIS.length - 1;

    // How often a message's trial is repeated; see allowedRepeats.
    private static final int REPEATS = 1;
    private static final int REPEATS_AT_LIMIT = 2;
    private static final int REPEATS_AFTER_EQUAL_SHARES = 16;

    private static final int SUSPECT_BYTES = 104;

    /** Whether a consumer may get a message now. */
    enum Admission {
        DELIVER,
        /** The consumer is held back until it has settled its other deliveries. */
        HOLD_CONSUMER,
        /** The message must wait for its trial, and let other messages pass. */
        SET_ASIDE
    }

    /** How a suspect was last delivered. */
    private enum Trial {
        NONE,
        ALONE,
        /** It was delivered alone, but the consumer has kept it beyond the time limit, and may get others again. */
        TIMED_OUT,
        /** The consumer did not settle its other deliveries, as one that acknowledges in batches does not. */
        AMONG_OTHERS
    }

    private static final class Suspect {
        int departures;
        Trial trial = Trial.NONE;

        /** Whether its latest departure was the failure of a batch. */
        boolean hasFailedInBatch;

        /** Whether it gets a trial even after the search has ended. */
        boolean isAlwaysTried;

        /** How many messages the consumer of its latest trial had finished before; and the same for the trial before. */
        int share;

        int earlierShare;

        byte repeats;

        /** How many of its trials have ended in a {@link Settlement#SHARED_DEPARTURE}, up to the number of limits. */
        byte sharedTrials;

        /** The earliest time of its next trial; {@link QueueEntry#NEVER} if a wait begins when it is next offered. */
        long notBeforeMillis = Long.MIN_VALUE;

        /** Whether the queue has waited as long as it ever does to see the message settled alone. */
        boolean hasHadLastTrial(Trial latest) {
            return latest != Trial.NONE && departures == MAX_DEPARTURES;
        }
    }

    /** Told when a suspect that was set aside should be offered again. */
    interface Turns {
        /** A consumer is ready for the suspect at this position. */
        void ready(long position);

        /** A trial on this consumer has ended, so that another may begin. */
        void next(QueueConsumer consumer);
    }

    private final Consumer<QueueConsumer> resume;
    private final Turns turns;
    private final SuspectTenants tenants;
    private final Chance chance;

    /** The messages that were unsettled at one departure or more. */
    private final Map<Long, Suspect> byPosition = new HashMap<>();

    /** The suspect whose trial is being prepared or is running; null if there is none. */
    private @Nullable Suspect current;

    private long currentPosition;
    private @Nullable Tenant currentTenant;

    /** Whether the current trial is for any message of a suspected tenant. */
    private boolean isForTenant;

    /** The consumers that get nothing now: the one with the current suspect, or those that are preparing for it. */
    private final List<QueueConsumer> held = new ArrayList<>(0);

    /** The number of their unsettled deliveries when the time limit last began. */
    private int unsettled;

    private long limitMillis;
    private long timeoutAtMillis = QueueEntry.NEVER;

    /** From this time on, suspects are delivered like other messages. The first trial after a departure sets it. */
    private long searchEndMillis = QueueEntry.NEVER;

    /** @param resume receives each consumer that is no longer held back */
    Suspects(Consumer<QueueConsumer> resume, Turns turns, SuspectTenants tenants, Chance chance) {
        this.resume = resume;
        this.turns = turns;
        this.tenants = tenants;
        this.chance = chance;
    }

    /**
     * The earliest time at which a message may be delivered. After a trial that it shared with another queue's message,
     * each waits for a random time, so that they meet a worker separately. The wait begins when a consumer could take
     * the message, because it would otherwise pass during the worker's restart.
     */
    long earliestTrialMillis(QueueEntry entry, long nowMillis) {
        Suspect suspect = find(entry);
        if (suspect == null) {
            return nowMillis;
        } else if (suspect.notBeforeMillis == QueueEntry.NEVER) {
            double part = chance.of(entry.position() + nowMillis, suspect.sharedTrials);
            suspect.notBeforeMillis = nowMillis + (long) (part * LIMIT_MILLIS[suspect.sharedTrials - 1]);
        }
        return suspect.notBeforeMillis;
    }

    /** Ends that wait, because an operator has asked for a retry. */
    void endWait(long position) {
        Suspect suspect = byPosition.get(position);
        if (suspect != null) {
            suspect.notBeforeMillis = Long.MIN_VALUE;
        }
    }

    /** Decides whether a consumer may get this message now. If so, the caller must deliver it. */
    Admission admit(QueueConsumer consumer, QueueEntry entry, long nowMillis) {
        Suspect suspect = find(entry);
        int ofTenant = tenants.departuresOf(entry);
        boolean isTried = ofTenant > 0 || (suspect != null && (suspect == current || needsTrial(suspect, nowMillis)));
        if (!isTried || consumer.noAck()) {
            return Admission.DELIVER;
        } else if (current != null && current != suspect && !isCurrentRestrained(nowMillis)) {
            return Admission.SET_ASIDE;
        }
        boolean isIdle = consumer.unacknowledged() == 0;
        limitMillis =
                LIMIT_MILLIS[Math.max(suspect == null ? 0 : suspect.departures, ofTenant) - DEPARTURES_OF_SUSPECT];
        if (suspect == null || (ofTenant > 0 && !isIdle)) {
            suspect = new Suspect(); // A tenant's trial is for whichever message comes first once the consumer is idle.
        }
        boolean isNew = current != suspect;
        if (isIdle) {
            letAllGo();
            byPosition.put(entry.position(), suspect);
            suspect.departures = Math.max(suspect.departures, DEPARTURES_OF_SUSPECT);
            suspect.trial = Trial.ALONE;
            suspect.earlierShare = suspect.share;
            suspect.share = consumer.delivered();
            // Batches also fail in an outage that is not detected, and a long search would then delay the recovery.
            long searchMillis = suspect.hasFailedInBatch ? LIMIT_MILLIS[0] : limitMillis;
            searchEndMillis = Math.min(searchEndMillis, nowMillis + searchMillis);
        }
        current = suspect;
        currentPosition = entry.position();
        currentTenant = tenants.tenantOf(entry);
        isForTenant = ofTenant > 0;
        consumer.setHeldBack(true);
        held.add(consumer);
        unsettled = unsettledOfHeld();
        timeoutAtMillis = nowMillis + limitMillis;
        return isIdle ? Admission.DELIVER : isNew ? Admission.SET_ASIDE : Admission.HOLD_CONSUMER;
    }

    /** Whether a pause, an outage or a limit keeps the current suspect from its trial, so that another may go first. */
    private boolean isCurrentRestrained(long nowMillis) {
        return held.isEmpty() && currentTenant != null && currentTenant.restraint(nowMillis) != null;
    }

    /** Whether a message may leave only for a trial, because of its tenant. */
    public boolean suspectsTenantOf(QueueEntry entry) {
        return tenants.departuresOf(entry) > 0;
    }

    private boolean needsTrial(Suspect suspect, long nowMillis) {
        return suspect.departures >= DEPARTURES_OF_SUSPECT
                && suspect.trial == Trial.NONE
                && (suspect.isAlwaysTried || nowMillis < searchEndMillis);
    }

    private int unsettledOfHeld() {
        return held.stream().mapToInt(QueueConsumer::unacknowledged).sum();
    }

    /** Notes that a delivery no longer occupies its consumer, however it was settled. */
    public void settled(QueueConsumer consumer) {
        if (current == null || consumer.unacknowledged() > 0 || !consumer.isHeldBack()) {
            return;
        } else if (current.trial == Trial.ALONE || isForTenant) {
            end();
        } else {
            held.remove(consumer);
            letGo(consumer);
            turns.ready(currentPosition);
        }
    }

    private void end() {
        List<QueueConsumer> freed = List.copyOf(held);
        current = null;
        timeoutAtMillis = QueueEntry.NEVER;
        letAllGo();
        freed.stream().findFirst().ifPresent(turns::next);
        tenants.offerAll();
    }

    private void letAllGo() {
        held.forEach(this::letGo);
        held.clear();
    }

    private void letGo(QueueConsumer consumer) {
        consumer.setHeldBack(false);
        resume.accept(consumer);
    }

    /** Notes that a message was unsettled at a departure, and returns whether that is its failure. */
    boolean departed(QueueEntry entry, Requeue requeue, long nowMillis) {
        if (requeue.older() >= MAX_PER_DEPARTURE) {
            released(entry);
            return false;
        }
        // This queue cannot give a trial to a message that a get has fetched, or that it has relayed.
        boolean wasFetched = requeue.recipient() != Recipient.CONSUMER;
        Suspect suspect = byPosition.computeIfAbsent(entry.position(), unused -> new Suspect());
        Trial trial = wasFetched && suspect.departures >= DEPARTURES_OF_SUSPECT ? Trial.TIMED_OUT : suspect.trial;
        boolean hasFailed = trial == Trial.ALONE
                || (trial == Trial.TIMED_OUT && requeue.count() == 1)
                || suspect.hasHadLastTrial(trial);
        released(entry);
        tenants.departed(entry);
        if (!hasFailed) {
            countDeparture(suspect, false);
            return false;
        } else if (!suspect.isAlwaysTried) {
            suspect.isAlwaysTried = true;
            searchEndMillis = Long.MIN_VALUE;
        }
        boolean isShared = requeue.how() == Settlement.SHARED_DEPARTURE;
        if (isShared) {
            suspect.sharedTrials = (byte) Math.min(LIMIT_MILLIS.length, suspect.sharedTrials + 1);
            suspect.notBeforeMillis = QueueEntry.NEVER;
        } else if (!wasFetched && requeue.count() == 1) {
            tenants.endedConsumer(entry, nowMillis);
        }
        boolean hadOtherWork = requeue.how() != Settlement.DEPARTURE || (trial == Trial.ALONE && suspect.share != 0);
        if (hadOtherWork && suspect.repeats < allowedRepeats(suspect, requeue.isLastAttempt(entry))) {
            suspect.repeats++;
            return false;
        }
        return !isShared;
    }

    private void countDeparture(Suspect suspect, boolean isOfBatch) {
        suspect.hasFailedInBatch = isOfBatch;
        suspect.departures = Math.min(MAX_DEPARTURES, suspect.departures + 1);
        searchEndMillis = suspect.departures < DEPARTURES_OF_SUSPECT ? searchEndMillis : QueueEntry.NEVER;
    }

    /**
     * Whether the failure of a batch does not count against this message. Its first and its last failure must be its own,
     * unless the consumers never settle a message alone. Those between need no trial, since they give nothing up.
     */
    boolean sparesInBatch(QueueEntry entry, Requeue requeue) {
        Suspect suspect = find(entry);
        boolean isBeyondTrials = suspect != null && suspect.hasHadLastTrial(suspect.trial);
        released(entry);
        return !isBeyondTrials && (entry.deliveryCount() == 0 || requeue.isLastAttempt(entry));
    }

    /** Notes that a message was spared the failure of its batch, and that no outage explains that failure. */
    void failedInBatch(QueueEntry entry) {
        countDeparture(byPosition.computeIfAbsent(entry.position(), unused -> new Suspect()), true);
    }

    /**
     * How often a trial is repeated if its worker had other work. Another queue's message may have ended that worker, or
     * it may stop after a number of jobs. If two workers have stopped after the same number, that is the likely cause.
     */
    private static int allowedRepeats(Suspect suspect, boolean isLastAttempt) {
        if (suspect.share != 0 && suspect.share == suspect.earlierShare) {
            return REPEATS_AFTER_EQUAL_SHARES;
        }
        return isLastAttempt ? REPEATS_AT_LIMIT : REPEATS;
    }

    /** Ends a message's trial, or the wait for it, without a result: the message is ready again, or was fetched. */
    public void released(QueueEntry entry) {
        Suspect suspect = find(entry);
        if (suspect != null) {
            if (suspect == current) {
                end();
            }
            suspect.trial = Trial.NONE;
        }
    }

    public boolean isSuspect(long position) {
        Suspect suspect = byPosition.get(position);
        return suspect != null && suspect.departures >= DEPARTURES_OF_SUSPECT;
    }

    /** Adds a retiring queue's suspect, which this queue relays. It gets one trial, with the longest time limit. */
    public void addRelayed(QueueEntry entry) {
        Suspect suspect = new Suspect();
        suspect.departures = MAX_DEPARTURES;
        suspect.isAlwaysTried = true;
        byPosition.put(entry.position(), suspect);
    }

    /** Stops suspecting a message and its tenant, because a consumer has settled it and stayed. */
    void acquit(QueueEntry entry) {
        forget(entry);
        if (tenants.forget(entry) && isPreparingFor(tenants.tenantOf(entry))) {
            end();
        }
    }

    private boolean isPreparingFor(@Nullable Tenant tenant) {
        return current != null && current.trial == Trial.NONE && isForTenant && Objects.equals(tenant, currentTenant);
    }

    /** Stops suspecting a message. */
    void forget(QueueEntry entry) {
        if (!byPosition.isEmpty()) {
            released(entry);
            byPosition.remove(entry.position());
        }
    }

    void forget(LongPredicate hasLeft) {
        if (current != null && hasLeft.test(currentPosition)) {
            end();
        }
        byPosition.keySet().removeIf(hasLeft::test);
    }

    private @Nullable Suspect find(QueueEntry entry) {
        return byPosition.isEmpty() ? null : byPosition.get(entry.position());
    }

    long nextTimeoutMillis() {
        return timeoutAtMillis;
    }

    /** Ends the current trial, or its preparation, if the consumers have settled nothing within the time limit. */
    void timeOut(long nowMillis) {
        if (current == null || nowMillis < timeoutAtMillis) {
            return;
        } else if (current.trial == Trial.ALONE) {
            current.trial = Trial.TIMED_OUT;
            tenants.timedOut(currentTenant);
        } else if (!held.isEmpty() && unsettledOfHeld() < unsettled) {
            unsettled = unsettledOfHeld();
            timeoutAtMillis = nowMillis + limitMillis;
            return;
        } else if (!held.isEmpty()) {
            current.trial = Trial.AMONG_OTHERS;
            tenants.timedOut(currentTenant);
            searchEndMillis = Math.min(searchEndMillis, nowMillis);
        }
        end();
    }

    /** The memory that it takes. Any thread may call it. */
    long footprint() {
        return (long) byPosition.size() * SUSPECT_BYTES;
    }

    void close() {
        byPosition.clear();
        current = null;
        timeoutAtMillis = QueueEntry.NEVER;
    }
}

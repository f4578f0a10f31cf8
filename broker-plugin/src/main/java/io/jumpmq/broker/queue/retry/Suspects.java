package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the message that makes consumers go away. A message that was unsettled at two departures is a <i>suspect</i>.
 * The queue gives one suspect at a time a <i>trial</i>: it waits until a consumer has settled everything else, and then
 * sends it only that message. A departure during the trial is the message's failure; no other departure is.
 *
 * <p>Trials cost throughput, and the departures may have had another cause. So a trial, and the search through all
 * suspects, have a time limit. It grows with each further departure.
 */
public final class Suspects {
    /** Clients process deliveries roughly in order, so a departure counts only for this many, the oldest. */
    public static final int MAX_PER_DEPARTURE = 256;

    private static final int DEPARTURES_OF_SUSPECT = 2;

    /** The time limits after two, three, four and more departures. */
    private static final long[] LIMIT_MILLIS = {5_000, 20_000, 80_000, 300_000};

    private static final int MAX_DEPARTURES = DEPARTURES_OF_SUSPECT + LIMIT_MILLIS.length - 1;

    /** How often a message is spared the delivery limit; see {@link #departed}. */
    private static final int MAX_REPRIEVES = 2;

    private static final int SUSPECT_BYTES = 88;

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

        /** Whether it gets a trial even after the search has ended. */
        boolean isAlwaysTried;

        /** Whether the consumer of its latest trial had received other messages before. */
        boolean followedOthers;

        byte reprieves;

        long limitMillis() {
            return LIMIT_MILLIS[departures - DEPARTURES_OF_SUSPECT];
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

    /** The messages that were unsettled at one departure or more. */
    private final Map<Long, Suspect> byPosition = new HashMap<>();

    /** The suspect whose trial is being prepared or is running; null if there is none. */
    private @Nullable Suspect current;

    private long currentPosition;

    /** The consumers that get nothing now: the one with the current suspect, or those that are preparing for it. */
    private final List<QueueConsumer> held = new ArrayList<>(0);

    /** The number of their unsettled deliveries when the time limit last began. */
    private int unsettled;

    private long timeoutAtMillis = QueueEntry.NEVER;

    /** From this time on, suspects are delivered like other messages. The first trial after a departure sets it. */
    private long searchEndMillis = QueueEntry.NEVER;

    /** @param resume receives each consumer that is no longer held back */
    Suspects(Consumer<QueueConsumer> resume, Turns turns) {
        this.resume = resume;
        this.turns = turns;
    }

    /** Decides whether a consumer may get this message now. If so, the caller must deliver it. */
    Admission admit(QueueConsumer consumer, QueueEntry entry, long nowMillis) {
        Suspect suspect = find(entry);
        if (suspect == null || consumer.noAck() || (suspect != current && !needsTrial(suspect, nowMillis))) {
            return Admission.DELIVER;
        } else if (current != null && current != suspect) {
            return Admission.SET_ASIDE;
        }
        boolean isNew = current == null;
        boolean isIdle = consumer.unacknowledged() == 0;
        if (isIdle) {
            letAllGo();
            suspect.trial = Trial.ALONE;
            suspect.followedOthers = consumer.delivered() != 0;
            searchEndMillis = Math.min(searchEndMillis, nowMillis + suspect.limitMillis());
        }
        current = suspect;
        currentPosition = entry.position();
        consumer.setHeldBack(true);
        held.add(consumer);
        unsettled = unsettledOfHeld();
        timeoutAtMillis = nowMillis + suspect.limitMillis();
        return isIdle ? Admission.DELIVER : isNew ? Admission.SET_ASIDE : Admission.HOLD_CONSUMER;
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
        } else if (current.trial == Trial.ALONE) {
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
    }

    private void letAllGo() {
        held.forEach(this::letGo);
        held.clear();
    }

    private void letGo(QueueConsumer consumer) {
        consumer.setHeldBack(false);
        resume.accept(consumer);
    }

    /**
     * Notes that a message was unsettled at a departure, and returns whether that is its failure.
     *
     * @param isOnly whether the client had no other unsettled delivery of this queue
     * @param wasFetched whether the message went to a {@code basic.get} or was relayed, so that this queue could not
     *     give it a trial
     * @param isLastAttempt whether a failure would exceed the delivery limit. A consumer that has finished other
     *     messages may just have done its share, as one that stops after a number of jobs has, so the trial is then
     *     repeated
     */
    boolean departed(QueueEntry entry, boolean isOnly, boolean wasFetched, boolean isLastAttempt) {
        Suspect suspect = byPosition.computeIfAbsent(entry.position(), unused -> new Suspect());
        Trial trial = wasFetched && suspect.departures >= DEPARTURES_OF_SUSPECT ? Trial.TIMED_OUT : suspect.trial;
        boolean hasFailed = trial == Trial.ALONE
                || (trial == Trial.TIMED_OUT && isOnly)
                || (trial != Trial.NONE && suspect.departures == MAX_DEPARTURES);
        released(entry);
        if (!hasFailed) {
            suspect.departures = Math.min(MAX_DEPARTURES, suspect.departures + 1);
            searchEndMillis = suspect.departures < DEPARTURES_OF_SUSPECT ? searchEndMillis : QueueEntry.NEVER;
        } else if (!suspect.isAlwaysTried) {
            suspect.isAlwaysTried = true;
            searchEndMillis = Long.MIN_VALUE;
        }
        if (isLastAttempt && trial == Trial.ALONE && suspect.followedOthers && suspect.reprieves < MAX_REPRIEVES) {
            suspect.reprieves++;
            return false;
        }
        return hasFailed;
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

    /** Stops suspecting a message, because it has left the queue or a consumer has requeued it and stayed. */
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
        } else if (!held.isEmpty() && unsettledOfHeld() < unsettled) {
            unsettled = unsettledOfHeld();
            timeoutAtMillis = nowMillis + current.limitMillis();
            return;
        } else if (!held.isEmpty()) {
            current.trial = Trial.AMONG_OTHERS;
            searchEndMillis = Math.min(searchEndMillis, nowMillis);
            turns.ready(currentPosition);
        }
        end();
    }

    /** The memory that it takes. Any thread may call it. */
    long footprint() {
        return (long) byPosition.size() * SUSPECT_BYTES;
    }

    void close() {
        byPosition.clear();
        held.clear();
        current = null;
        timeoutAtMillis = QueueEntry.NEVER;
    }
}

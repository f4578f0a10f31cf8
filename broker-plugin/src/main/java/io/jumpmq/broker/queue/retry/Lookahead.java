package io.jumpmq.broker.queue.retry;

import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Tells an {@link Outage} from poison at the head of every key. Only a later message of a key can show the difference, so from
 * time to time it lets one pass an <em>overdue</em> message, which the delivery limit would have removed by now without the
 * outage. The later message leaves right after a failure, so that a service which is really down is unlikely to have recovered
 * in between. Reasons: {@code docs/decisions/0025-incidents.md}.
 */
final class Lookahead {
    /** A later message leaves only within this time after a failure. */
    private static final long MAX_GAP_MILLIS = 500;

    /** Later messages are with the consumers for at most one part in this many of an outage. */
    private static final int REST_FACTOR = 20;

    /** A message that was found for one outage may then give way to another outage's. */
    private static final long MAX_KEPT_MILLIS = 60_000;

    /**
     * How far it has looked in one outage. Every other turn goes one message deeper into the same key, because each key may
     * begin with several poison messages. The others take the second message of any key, because that one key may have only poison.
     */
    static final class Progress {
        private long keyId;

        /** The last message of that key that has been tried. */
        private long position = KeyState.NO_MESSAGE;

        private boolean takesAnyKey;
        private boolean hasEndedConsumer;
        private long triedMillis;
        private long restEndMillis;
    }

    /** One later message, from the search for it until it is settled. */
    private static final class Turn {
        final Outage outage;
        final long keyId;
        final long beganMillis;
        LogListener.@Nullable Stored found;

        /** The time of the failure that it follows. */
        long failedMillis;

        Turn(Outage outage, long keyId, long beganMillis) {
            this.outage = outage;
            this.keyId = keyId;
            this.beganMillis = beganMillis;
        }
    }

    private final KeyTable keys;
    private final Backlog ready;
    private final QueueStorage storage;
    private final LaterMessages later;

    /** The turns whose messages are delivered, by position. */
    private final Map<Long, Turn> unsettled = new HashMap<>(0);

    /** All outages of the queue share this one, because it keeps a message in memory. */
    private @Nullable Turn next;

    Lookahead(KeyTable keys, Backlog ready, QueueStorage storage, LaterMessages later) {
        this.keys = keys;
        this.ready = ready;
        this.storage = storage;
        this.later = later;
    }

    /**
     * Follows the failure of an overdue message in an outage, once the message is back in the backlog.
     *
     * @param haveRetriesEnded whether all retries would be over for a message that first failed at a given time
     */
    void failed(Outage outage, KeyState key, LongPredicate haveRetriesEnded, long nowMillis) {
        Progress progress = outage.lookahead();
        if (nowMillis < progress.restEndMillis || !haveRetriesEnded.test(progress.triedMillis)) {
            return;
        }
        if (next == null || nowMillis - next.beganMillis > MAX_KEPT_MILLIS) {
            search(outage, choose(progress, key), nowMillis);
        }
        Turn turn = next;
        if (turn == null || turn.found == null || turn.outage != outage) {
            return;
        }
        KeyState passed = failingKey(turn.keyId);
        if (passed == null) {
            next = null;
        } else if (haveRetriesEnded.test(passed.sinceMillis)) {
            // The key's first message finds its consumer and passes all limits, and then makes way for the later one.
            turn.failedMillis = nowMillis;
            retryFirst(passed);
        }
    }

    /** Ends a failing key's delay, and lets it go before all others, even in an outage. */
    void retryFirst(KeyState key) {
        key.yields = OutageEvidence.MIN_KEYS;
        keys.release(key);
        if (keys.putFirst(key) && key.outage != null) {
            key.outage.allowOne();
        }
    }

    private KeyState choose(Progress progress, KeyState failed) {
        KeyState followed = progress.position == KeyState.NO_MESSAGE ? null : failingKey(progress.keyId);
        if (followed != null) {
            return progress.takesAnyKey ? failed : followed;
        }
        progress.keyId = failed.id;
        progress.position = failed.position;
        return failed;
    }

    /** Null unless the key fails, and waits for neither an operator nor a time that a worker has chosen. */
    private @Nullable KeyState failingKey(long id) {
        KeyState key = keys.find(id);
        return key == null || key.outage == null || key.isPaused() || key.isDueByChoice ? null : key;
    }

    private void search(Outage outage, KeyState key, long nowMillis) {
        Progress progress = outage.lookahead();
        Turn turn = new Turn(outage, key.id, nowMillis);
        next = turn;
        long after = key.id == progress.keyId ? Math.max(key.position, progress.position) : key.position;
        later.find(key.id, key.key, after, found -> searched(turn, found));
    }

    private void searched(Turn turn, Optional<LogListener.Stored> found) {
        turn.found = found.orElse(null);
        if (turn.found == null && next == turn) {
            abandon(turn);
        }
    }

    private void abandon(Turn turn) {
        Progress progress = turn.outage.lookahead();
        next = null;
        progress.takesAnyKey = false;
        if (turn.keyId == progress.keyId) {
            progress.position = KeyState.NO_MESSAGE;
        }
    }

    /** Returns whether it has delivered a later message of this ready one's key instead, and has parked the key again. */
    boolean deliversInsteadOf(QueueEntry first, QueueConsumer consumer, long nowMillis) {
        Turn turn = next;
        if (turn == null || turn.found == null || nowMillis - turn.failedMillis > MAX_GAP_MILLIS || first.relayed()) {
            return false;
        }
        LogListener.Stored found = turn.found;
        KeyState key = keys.failureOf(first);
        if (key == null || key.id != turn.keyId || key.outage == null) {
            return false;
        }
        rest(turn, nowMillis);
        boolean mayLeave = turn.outage.isOn()
                && showsOutcome(consumer)
                && found.position() > first.position()
                && found.expiresAtMillis() > nowMillis
                && !later.isGated(found.position())
                && !ChosenTimes.isAhead(found, nowMillis, storage.times());
        QueueEntry entry = mayLeave ? ready.remove(found) : null;
        if (entry == null) {
            abandon(turn);
            return false;
        }
        next = null;
        turn.found = null;
        unsettled.put(entry.position(), turn);
        key.outage.retryWhenServed(key);
        later.deliver(consumer, entry, nowMillis);
        return true;
    }

    /** A shovel only moves messages. */
    private static boolean showsOutcome(QueueConsumer consumer) {
        return !consumer.noAck() && !consumer.tag().startsWith(Subscription.SHOVEL_TAG_PREFIX);
    }

    private static void rest(Turn turn, long nowMillis) {
        Progress progress = turn.outage.lookahead();
        progress.triedMillis = nowMillis;
        progress.restEndMillis = nowMillis
                + Math.max(FailureBudget.MAX_PROBE_INTERVAL_MILLIS, REST_FACTOR * (nowMillis - turn.failedMillis));
    }

    /** Notes that a consumer has processed a message, and returns whether that shows an outage to be false. */
    boolean succeeded(QueueEntry entry) {
        Turn turn = end(entry);
        if (turn == null || !turn.outage.isOn()) {
            return false;
        }
        Progress progress = turn.outage.lookahead();
        progress.keyId = turn.keyId;
        progress.position = entry.position();
        progress.takesAnyKey = false;
        progress.restEndMillis = 0;
        progress.triedMillis = 0;
        return true;
    }

    /** Notes that a delivery has returned. Only a message that has failed, or has ended two consumers, may be passed in turn. */
    void requeued(QueueEntry entry, Settlement how, long nowMillis) {
        Turn turn = end(entry);
        if (turn == null) {
            return;
        }
        rest(turn, nowMillis);
        Progress progress = turn.outage.lookahead();
        progress.takesAnyKey = turn.keyId == progress.keyId;
        if (turn.keyId == progress.keyId) {
            boolean hasFailed = how.isDeparture() ? progress.hasEndedConsumer : how != Settlement.RELEASE;
            progress.hasEndedConsumer = how.isDeparture() && !hasFailed;
            progress.position = hasFailed ? entry.position() : progress.position;
        }
    }

    /** Notes that a delivery has ended without telling anything about the service. */
    void forget(QueueEntry entry) {
        end(entry);
    }

    private @Nullable Turn end(QueueEntry entry) {
        return unsettled.isEmpty() ? null : unsettled.remove(entry.position());
    }

    /** Drops a message that was found for an outage which is over. */
    void review() {
        if (next != null && !next.outage.isOn()) {
            next = null;
        }
    }
}

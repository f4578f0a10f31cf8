package io.jumpmq.broker.leader;

import io.jumpmq.broker.catalog.RingWait;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.ClientActivity;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.UnfinishedMessages;
import io.jumpmq.broker.runtime.RingService;

/**
 * Measures the time that counts towards the timeout of the oldest {@link RingWait} for a queue, if the ring has no {@code
 * x-ordered-timeout}. It runs on that queue's loop. The rules are in {@code docs/internals/ring-waits.md}.
 */
final class RingWaitStall {
    private final Loop loop;
    private final MessageQueue core;
    private final RingService service;

    /** The counted time since clients last finished an older message. */
    private long stalledMillis;

    /** The counted time in which all older messages were parked or passed. Progress does not restart it, as there may be any number. */
    private long putOffMillis;

    /** The epoch of the wait that {@link #putOffMillis} belongs to. */
    private long epoch;

    private boolean countsEarlierTime = true;

    // How many messages clients had finished at the last poll, and the queue's next position at the last progress.
    private long finished;
    private long endAtProgress;

    RingWaitStall(Loop loop, MessageQueue core) {
        this.loop = loop;
        this.core = core;
        this.service = new RingService(loop);
        reset();
    }

    /** Prepares for a wait that has not begun, or that the queue can do nothing for yet. */
    void reset() {
        restart();
        countsEarlierTime = true;
        finished = core.clients().finished();
    }

    /** Gives the wait its whole time again. */
    void restart() {
        stalledMillis = 0;
        putOffMillis = 0;
        countsEarlierTime = false;
        endAtProgress = core.nextPosition();
    }

    /**
     * Counts the time since the last poll.
     *
     * @param barrier the position before which the messages are older than the wait's change
     * @param isRequested whether the application has asked for the queue's order
     * @param hasLostOlder whether an older message has left the queue since the last poll
     */
    void measure(
            VirtualHost vhost,
            RingWait first,
            long barrier,
            boolean isRequested,
            boolean hasLostOlder,
            long elapsedMillis) {
        ClientActivity clients = core.clients();
        UnfinishedMessages messages = core.unfinished();
        long now = loop.nowMillis();
        long ownMillis = clients.servedMillis(now);
        boolean hasTimeToCount = elapsedMillis > 0 || clients.stalledMillis(now) > 0;
        long servedMillis = ownMillis == 0 && hasTimeToCount ? service.servedMillis(vhost, first) : ownMillis;
        boolean isWorking = isRequested && hasRunningJob(messages, barrier);
        long countedMillis = servedMillis > 0 && !isWorking ? elapsedMillis : 0;

        countsEarlierTime &= !isWorking && !(isRequested && core.figures().consumers() > 0);
        long earlierMillis = countsEarlierTime ? Math.min(clients.stalledMillis(now), servedMillis) : 0;
        if (hasLostOlder && clients.finished() != finished) {
            stalledMillis = 0;
            endAtProgress = core.nextPosition();
        } else {
            stalledMillis = Math.max(stalledMillis + countedMillis, earlierMillis);
        }
        finished = clients.finished();
        putOffMillis = first.epoch() == epoch ? putOffMillis : 0;
        putOffMillis += messages.hasInLineBefore(barrier) ? 0 : countedMillis;
        epoch = first.epoch();
    }

    /**
     * Older messages that are ready may also wait for a newer job, such as one with a higher priority or of another queue. This queue's jobs
     * that arrived after the last progress do not count, because an endless series of those would hide that the older messages are paused.
     */
    private boolean hasRunningJob(UnfinishedMessages messages, long barrier) {
        if (messages.firstReadyPosition() >= barrier) {
            return messages.hasJobBefore(barrier);
        }
        return messages.hasJobBefore(Math.max(barrier, endAtProgress)) || messages.awaitsBusyWorker(loop.nowMillis());
    }

    /** The time that counts towards the timeout. */
    long millis() {
        return Math.max(stalledMillis, putOffMillis);
    }
}

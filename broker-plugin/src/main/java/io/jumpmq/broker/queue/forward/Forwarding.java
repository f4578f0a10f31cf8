package io.jumpmq.broker.queue.forward;

import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.backlog.DelayOutput;
import io.jumpmq.broker.queue.backlog.ForwardOutput;
import io.jumpmq.broker.queue.backlog.ForwardOutput.Result;
import io.jumpmq.broker.queue.backlog.ForwardOutput.Route;
import io.jumpmq.broker.queue.backlog.ForwardOutput.Target;
import io.jumpmq.broker.queue.backlog.Pager;
import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.stats.Sum;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Sends dead letters, or delayed messages that are due, to their target queues, and deletes each once all its targets
 * have confirmed it.
 *
 * <p>Each target has its own backlog, so one that is full or down delays no other. A failure pauses the target, and
 * later messages for it join the backlog. The retry starts once the target has answered all messages in flight and the
 * pause is over. So only a message that was already in flight can overtake a failed one.
 */
public final class Forwarding {
    public static final long RETRY_MILLIS = 1_000;

    /** A target with messages in flight or waiting. */
    private static final class Destination {
        final Target target;
        final PriorityQueue<ForwardedMessage> backlog = new PriorityQueue<>(1, ForwardedMessage.IN_ORDER);
        int inFlight;

        /** The limit on retries in flight. It grows with each success, and shrinks with each failure. */
        int window;

        boolean isPaused;
        long retryAtMillis;

        Destination(Target target) {
            this.target = target;
            this.window = target.minWindow();
        }

        boolean takesRetry() {
            return inFlight < window && !target.isStalled();
        }
    }

    public final ForwardPaging paging;

    private final ForwardOutput output;
    private final LongConsumer onAnswer;
    private final int pagedOutBytes;
    private final Map<Target, Destination> destinations = new HashMap<>();

    /** The paused destinations that have no message in flight, by the time of their retries. */
    private final ArrayDeque<Destination> paused = new ArrayDeque<>(0);

    /** The destinations that have a backlog and are not paused. They take turns. */
    private final Set<Destination> retrying = new LinkedHashSet<>();

    /** The destinations that have taken no message since a failure, with the time of that failure, the oldest first. */
    private final Map<Destination, Long> failing = new LinkedHashMap<>();

    /** The receivers of {@link #watch}, by position. */
    private final Map<Long, Receiver<Boolean>> watchers = new HashMap<>(0);

    private volatile long failingSinceMillis = QueueEntry.NEVER;

    /** The targets of the last message. Consecutive messages with the same route share this list, to save memory. */
    private List<Target> lastTargets = List.of();

    private long nextNumber;
    private int firstAttempts;
    private boolean isClosed;

    /**
     * @param total the number and size of the messages that the source queue still counts
     * @param onAnswer called with the current time after each answer from a target. It must send more messages if
     *     credit allows, and call {@link #retry}
     */
    public Forwarding(ForwardOutput output, QueueStorage storage, Sum total, LongConsumer onAnswer) {
        this.output = output;
        this.onAnswer = onAnswer;
        this.pagedOutBytes = ForwardedMessage.BYTES + (output instanceof DelayOutput ? 0 : DeadLettering.INDEX_BYTES);
        this.paging = new ForwardPaging(storage, total);
    }

    /** How many messages are in flight on their first attempt, counted once for each target. */
    int firstAttempts() {
        return firstAttempts;
    }

    /** The additional memory that paged-out messages need while they wait for a retry. */
    public long indexBytes() {
        return (long) paging.pager.count() * pagedOutBytes;
    }

    /** The next time at which {@link #retry} has work. */
    public long retryAtMillis() {
        return paused.isEmpty() ? QueueEntry.NEVER : paused.element().retryAtMillis;
    }

    /**
     * Since when a target with waiting messages has failed and taken none; {@link QueueEntry#NEVER} if there is no such
     * target. Any thread may call it.
     */
    public long failingSinceMillis() {
        return failingSinceMillis;
    }

    /**
     * Forwards a message.
     *
     * @param isCounted whether the source queue still counts it among its messages. If not, it is counted again only if
     *     it has to wait
     */
    public void send(QueueEntry entry, boolean isCounted) {
        Route route = ForwardReceipts.remaining(entry, output.route(entry));
        if (!route.targets().equals(lastTargets)) {
            lastTargets = route.targets();
        }
        ForwardedMessage message = new ForwardedMessage(nextNumber++, entry, lastTargets, isCounted);
        offer(message, route.message(), route.targets());
        update(message);
    }

    private void offer(ForwardedMessage message, Message copy, List<Target> targets) {
        for (Target target : targets) {
            Destination destination = destinations.computeIfAbsent(target, Destination::new);
            if (!destination.backlog.isEmpty()) {
                defer(message, destination);
            } else if (target.isStalled()) {
                defer(message, destination);
                retrying.add(destination);
            } else {
                transmit(message, copy, destination, true);
            }
        }
    }

    private void defer(ForwardedMessage message, Destination destination) {
        paging.retain(message);
        destination.backlog.add(message);
    }

    private void transmit(ForwardedMessage message, Message copy, Destination destination, boolean isFirst) {
        message.inFlight++;
        destination.inFlight++;
        firstAttempts += isFirst ? 1 : 0;
        destination.target.send(copy, (result, nowMillis) -> {
            message.inFlight--;
            destination.inFlight--;
            firstAttempts -= isFirst ? 1 : 0;
            if (!isClosed) {
                settle(message, destination, result, nowMillis);
                schedule(destination, nowMillis);
                onAnswer.accept(nowMillis);
            }
        });
    }

    private void settle(ForwardedMessage message, Destination destination, Result result, long nowMillis) {
        if (message.isGone) {
            return;
        }
        if (result == Result.DONE || result == Result.DROPPED) {
            message.isAccepted |= result == Result.DONE;
            message.done(destination.target);
            destination.window = Math.min(Pager.MAX_LOAD_MESSAGES, destination.window + 1);
            endFailure(destination);
        } else {
            defer(message, destination);
            destination.window = Math.max(destination.target.minWindow(), destination.window - 1);
            if (result == Result.FAILED) {
                destination.isPaused = true;
                failing.putIfAbsent(destination, nowMillis);
                failingSinceMillis = Math.min(failingSinceMillis, nowMillis);
            }
        }
        update(message);
    }

    private void endFailure(Destination destination) {
        if (failing.remove(destination) != null) {
            failingSinceMillis = failing.values().stream().findFirst().orElse(QueueEntry.NEVER);
        }
    }

    private void update(ForwardedMessage message) {
        paging.update(message);
        if (message.isGone) {
            output.forwarded();
            Receiver<Boolean> watcher = watchers.isEmpty() ? null : watchers.remove(message.position);
            if (watcher != null) {
                watcher.receive(message.isAccepted);
            }
        }
    }

    /** Reports whether any target has taken the message at a position, once none is left to try. */
    void watch(long position, Receiver<Boolean> isAccepted) {
        watchers.put(position, isAccepted);
    }

    void unwatch(long position) {
        watchers.remove(position);
    }

    private void schedule(Destination destination, long nowMillis) {
        if (!destination.isPaused && !destination.backlog.isEmpty()) {
            retrying.add(destination);
            return;
        }
        retrying.remove(destination);
        if (destination.inFlight == 0 && destination.isPaused) {
            destination.retryAtMillis = nowMillis + RETRY_MILLIS;
            paused.add(destination);
        } else if (destination.inFlight == 0) {
            destinations.remove(destination.target);
            endFailure(destination);
        }
    }

    /**
     * Ends the pauses that are over at this time, and resends waiting messages as far as each target's credit and its
     * limit on retries in flight allow.
     */
    public void retry(long nowMillis) {
        while (retryAtMillis() <= nowMillis) {
            paused.element().isPaused = false;
            retrying.add(paused.remove());
        }
        if (!retrying.isEmpty()) {
            for (Destination destination : List.copyOf(retrying)) {
                if (sendBacklog(destination)) {
                    retrying.remove(destination); // Move it to the end of the rotation.
                    schedule(destination, nowMillis);
                }
            }
        }
    }

    /** Resends messages from a destination's backlog. Returns whether it has sent or loaded anything. */
    private boolean sendBacklog(Destination destination) {
        PriorityQueue<ForwardedMessage> backlog = destination.backlog;
        int before = backlog.size();
        while (!backlog.isEmpty() && destination.takesRetry() && output.hasCredit()) {
            if (backlog.element().isGone) {
                backlog.remove();
            } else if (backlog.element().entry == null) {
                return paging.load(backlog, destination.window) || backlog.size() < before;
            } else {
                resend(backlog.remove(), destination);
            }
        }
        return backlog.size() < before;
    }

    private void resend(ForwardedMessage message, Destination destination) {
        Route route = ForwardReceipts.remaining(message.entry(), output.reroute(message.entry()));
        if (route.targets().contains(destination.target)) {
            transmit(message, route.message(), destination, false);
        } else {
            offer(message, route.message(), message.reroute(destination.target, route.targets()));
        }
        update(message);
    }

    /** Removes all messages that the source queue still counts, as for a purge; see {@code Backlog.clear}. */
    public void clear(Consumer<QueueEntry> held) {
        paging.clear(held);
        paused.clear();
        retrying.clear();
        failing.clear();
        failingSinceMillis = QueueEntry.NEVER;
        destinations.values().removeIf(destination -> destination.inFlight == 0);
        for (Destination destination : destinations.values()) {
            destination.backlog.clear();
            destination.isPaused = false;
        }
    }

    /** Ignores all later answers, because the queue no longer owns its log. */
    public void close() {
        isClosed = true;
    }
}

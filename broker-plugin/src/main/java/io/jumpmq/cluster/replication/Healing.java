package io.jumpmq.cluster.replication;

import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.stored.LogListener.Loaded;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.LogListener.Unreadable;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs the messages that a leader cannot read: fetches them from its followers, one at a time, and stores them
 * again.
 */
final class Healing {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.cluster");

    private record Task(ArrayDeque<Long> positions, List<Stored> healed, Receiver<List<Stored>> then) {}

    private final ReplicaLoop shared;
    private final Leadership leadership;
    private final ArrayDeque<Task> tasks = new ArrayDeque<>(0);

    /** The followers that were asked for the current position, and those that lack it. */
    private final Set<FollowerSession> asked = new HashSet<>(0);

    private final Set<FollowerSession> lacking = new HashSet<>(0);

    /** The followers for which a warning was logged that the repair of the current position waits for them. */
    private final Set<FollowerSession> absent = new HashSet<>(0);

    Healing(ReplicaLoop shared, Leadership leadership) {
        this.shared = shared;
        this.leadership = leadership;
    }

    /**
     * Fetches damaged messages from the followers.
     *
     * @param then receives the messages that were restored, once all followers have reported that they lack the rest
     */
    void heal(List<Long> positions, Receiver<List<Stored>> then) {
        tasks.add(new Task(new ArrayDeque<>(positions), new ArrayList<>(), then));
        advance();
    }

    /**
     * Replaces the unreadable messages in the result of a store read with copies from the followers, where they have
     * any.
     */
    void heal(Loaded loaded, Receiver<Loaded> then) {
        heal(loaded.unreadable().stream().map(Unreadable::position).toList(), healed -> {
            List<Stored> messages = new ArrayList<>(loaded.messages());
            messages.addAll(healed);
            messages.sort(Comparator.comparingLong(Stored::position));
            List<Unreadable> lost = new ArrayList<>(loaded.unreadable());
            healed.forEach(message -> lost.removeIf(one -> one.position() == message.position()));
            then.receive(new Loaded(loaded.ticket(), messages, lost, loaded.stops() && !lost.isEmpty()));
        });
    }

    /**
     * Repairs a message that the store has reported as damaged. An earlier read may be repairing it already, so this
     * waits for the pending repairs and then reads the message again, which repairs it if it is still unreadable.
     */
    void check(long position) {
        heal(List.of(), none -> leadership.log().read(position, 1, 1, loaded -> {}));
    }

    /**
     * Stops waiting for the answer of a follower whose session has ended, so that it is asked again in its next
     * session.
     */
    void disconnected(FollowerSession follower) {
        asked.remove(follower);
    }

    /**
     * Handles a follower's answer to a fetch.
     *
     * @param message null if the follower lacks it, or cannot read it either
     */
    void fetched(FollowerSession follower, long position, @Nullable Stored message) {
        Task task = tasks.peek();
        if (task == null || !Objects.equals(task.positions.peek(), position)) {
            return;
        }
        if (message == null) {
            lacking.add(follower);
        } else {
            leadership.log().restore(message);
            shared.counters.healedRecords.increment();
            LOG.warn(
                    "Restored the damaged message {} of {} from node {}",
                    position,
                    leadership,
                    shared.nameOf(follower.node()));
            task.healed.add(message);
            next(task);
        }
        advance();
    }

    /**
     * Fetches the next damaged message, and completes the finished tasks. Call it when a follower connects or
     * disconnects.
     */
    void advance() {
        for (Task task = tasks.peek(); task != null; task = tasks.peek()) {
            Long position = task.positions.peek();
            if (position == null) {
                tasks.remove();
                task.then.receive(task.healed);
            } else if (ask(position)) {
                return;
            } else {
                next(task);
            }
        }
    }

    /** Asks the followers that were not asked yet, and returns whether an answer is still to come. */
    private boolean ask(long position) {
        boolean isOpen = false;
        for (FollowerSession follower : leadership.sessions()) {
            if (!lacking.contains(follower)) {
                isOpen = true;
                if (follower.isAccepted() && asked.add(follower)) {
                    follower.fetch(position);
                } else if (!follower.isAccepted() && follower.lane().isDown() && absent.add(follower)) {
                    LOG.warn(
                            "Message {} of {} is damaged. Unless another replica has it, the queue waits until node {} returns or"
                                    + " its replica is removed",
                            position,
                            leadership,
                            shared.nameOf(follower.node()));
                }
            }
        }
        return isOpen;
    }

    private void next(Task task) {
        task.positions.remove();
        asked.clear();
        lacking.clear();
        absent.clear();
    }
}

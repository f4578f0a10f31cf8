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

/** Fetches the messages that a leader cannot read from its followers, one at a time, and stores them again. */
final class Healing {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.cluster");

    private record Task(ArrayDeque<Long> positions, List<Stored> healed, Receiver<List<Stored>> then) {}

    private final ReplicaLoop shared;
    private final Leadership leadership;
    private final ArrayDeque<Task> tasks = new ArrayDeque<>(0);

    /** The followers that were asked for the current position, and those that lack it. */
    private final Set<FollowerSession> asked = new HashSet<>(0);

    private final Set<FollowerSession> lacking = new HashSet<>(0);

    /** The followers whose absence was logged. */
    private final Set<FollowerSession> absent = new HashSet<>(0);

    Healing(ReplicaLoop shared, Leadership leadership) {
        this.shared = shared;
        this.leadership = leadership;
    }

    /** @param then receives the messages that a follower had, once all followers have answered for the others */
    void heal(List<Long> positions, Receiver<List<Stored>> then) {
        tasks.add(new Task(new ArrayDeque<>(positions), new ArrayList<>(), then));
        advance();
    }

    /** Completes the result of a load with the messages that followers have. */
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
     * The store has found damage, which a load may be healing already. This reads the message after that load, to see
     * whether it is still damaged.
     */
    void check(long position) {
        heal(List.of(), none -> leadership.log().read(position, 1, 1, loaded -> {}));
    }

    /** A follower's session has ended, so its answer will not come. */
    void disconnected(FollowerSession follower) {
        asked.remove(follower);
    }

    /** @param message null: the follower lacks it, or cannot read it either */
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

    /** Continues the work. Call it when a follower connects or disconnects. */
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

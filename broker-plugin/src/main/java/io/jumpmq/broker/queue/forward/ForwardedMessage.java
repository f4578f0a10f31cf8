package io.jumpmq.broker.queue.forward;

import io.jumpmq.broker.queue.backlog.ForwardOutput;
import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The state of a message in {@link Forwarding}. This object stays in memory while the message is paged out. */
final class ForwardedMessage {
    /** The memory of an instance, with its place in a backlog. */
    static final int BYTES = 64;

    static final Comparator<ForwardedMessage> IN_ORDER = Comparator.comparingLong(message -> message.number);

    /** Its place in the order of sending. */
    final long number;

    final long position;

    /** Null while it is paged out. */
    @Nullable QueueEntry entry;

    /** The targets that have it, or will get it. */
    List<ForwardOutput.Target> targets;

    /** The number of targets that have not confirmed it yet. */
    int open;

    /**
     * The targets that have confirmed it, but are not yet recorded in its {@link ForwardReceipts}; null if there are
     * none.
     */
    @Nullable List<ForwardOutput.Target> unrecorded;

    /** How many targets have a copy in flight. */
    int inFlight;

    /** Whether it counts among its queue's messages. */
    boolean isCounted;

    /** Whether a target has taken it. */
    boolean isAccepted;

    /** Whether all targets have confirmed it, or it was purged or is unreadable. */
    boolean isGone;

    ForwardedMessage(long number, QueueEntry entry, List<ForwardOutput.Target> targets, boolean isCounted) {
        this.number = number;
        this.position = entry.position();
        this.entry = entry;
        this.targets = targets;
        this.open = targets.size();
        this.isCounted = isCounted;
    }

    /** The entry, which must be in memory. */
    QueueEntry entry() {
        return Objects.requireNonNull(entry);
    }

    void done(ForwardOutput.Target target) {
        if (--open > 0) {
            unrecorded = unrecorded == null ? new ArrayList<>() : unrecorded;
            unrecorded.add(target);
        }
    }

    /**
     * Updates the targets after the message was routed again: removes {@code former}, and adds the targets of the new
     * route that the message did not have yet. Returns the added ones.
     */
    List<ForwardOutput.Target> reroute(ForwardOutput.Target former, List<ForwardOutput.Target> route) {
        Set<ForwardOutput.Target> all = new LinkedHashSet<>(targets);
        all.remove(former);
        List<ForwardOutput.Target> added = route.stream().filter(all::add).toList();
        targets = List.copyOf(all);
        open += added.size() - 1;
        return added;
    }
}

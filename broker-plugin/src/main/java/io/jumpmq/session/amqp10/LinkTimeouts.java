package io.jumpmq.session.amqp10;

import io.jumpmq.broker.catalog.ConsumerTimeout;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.session.ConnectionContext;
import io.jumpmq.session.ConsumerProgress;
import io.jumpmq.session.CurrentDelivery;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.apache.qpid.proton.engine.Sender;

/** Finds the deliveries of a consuming link that have exceeded the consumer timeout, or their own extension. */
final class LinkTimeouts {
    /** A delivery that has had {@code millis} to be settled. */
    record Overdue(Unsettled unsettled, long millis) {}

    private record Extension(Unsettled unsettled, long millis, long dueMillis) {}

    private final Sender link;
    private final ConnectionContext context;
    private final QueueRecord queue;
    private final OptionalLong ownMillis;

    /** How many deliveries the client is assumed to process at once. */
    private final int handlers;

    private final ConsumerProgress progress = new ConsumerProgress();

    /** The extended deliveries that have ended. Later ones may have waited for them in the client's buffer. */
    private final ConsumerProgress afterExtensions = new ConsumerProgress();

    private final NavigableMap<Long, Extension> extensions = new TreeMap<>();

    /** @param concurrency 0 if the client has stated none */
    LinkTimeouts(Sender link, ConnectionContext context, QueueRecord queue, int concurrency) {
        this.link = link;
        this.context = context;
        this.queue = queue;
        this.ownMillis = ConsumerProperties.timeoutMillis(link, queue);
        this.handlers = Math.max(1, concurrency);
    }

    /** The consumer timeout; 0 for no limit. */
    long millis() {
        return context.consumerTimeoutMillis(queue, ownMillis);
    }

    /** Notes that the client has settled or extended a delivery, and so has not stopped at an earlier one. */
    void reached(Unsettled one) {
        if (queue.settings().retry().incidents().timesOutMessages()) {
            progress.settled(one.tag(), context.loop().nowMillis(), millis());
        }
    }

    /** Whether the client has reached a later delivery. */
    boolean isPassed(Unsettled one) {
        return progress.hasPassed(one.tag());
    }

    /** Starts a delivery's timeout again, with this duration unless an operator policy's is shorter. */
    void extend(Unsettled one, long millis) {
        long boundedMillis = ConsumerTimeout.bounded(millis, queue);
        Extension extension = new Extension(one, boundedMillis, context.loop().nowMillis() + boundedMillis);
        if (extensions.put(one.tag(), extension) == null) { // A repetition is no progress.
            reached(one);
        }
    }

    boolean isExtended(Unsettled one) {
        return extensions.containsKey(one.tag());
    }

    /** Notes that a delivery is settled or taken back. */
    void ended(Unsettled one) {
        if (!extensions.isEmpty() && extensions.remove(one.tag()) != null) {
            afterExtensions.settled(one.tag(), context.loop().nowMillis(), millis());
        }
    }

    private long startOf(Unsettled one) {
        return progress.startOf(one.tag(), afterExtensions.startOf(one.tag(), one.sinceMillis()));
    }

    /** A delivery's time does not run while earlier, extended ones occupy all handlers. */
    List<Overdue> overdue(long nowMillis) {
        List<Overdue> found = new ArrayList<>(0);
        long timeout = millis();
        int occupied = 0;
        for (var next = link.head();
                timeout > 0 && next != null && next.getContext() instanceof Unsettled one;
                next = next.next()) {
            if (isExtended(one)) {
                occupied++;
            } else if ((occupied < handlers || isPassed(one)) && nowMillis - startOf(one) > timeout) {
                found.add(new Overdue(one, timeout));
            } else {
                break;
            }
        }
        for (Extension extension : extensions.values()) {
            if (extension.dueMillis <= nowMillis) {
                found.add(new Overdue(extension.unsettled, extension.millis));
            }
        }
        found.sort(Comparator.comparingLong(one -> one.unsettled.tag()));
        return found;
    }

    /** Empty while the client has an extension, because it then does not count as hanging. */
    Optional<CurrentDelivery> currentDelivery() {
        for (var next = link.head(); next != null && extensions.isEmpty(); next = next.next()) {
            if (next.getContext() instanceof Unsettled one && !isPassed(one)) {
                return Optional.of(
                        new CurrentDelivery(queue, one.delivery(), one.sinceMillis(), startOf(one), millis()));
            }
        }
        return Optional.empty();
    }
}

package io.jumpmq.session.amqp10;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.session.ConnectionContext;
import io.jumpmq.session.ConsumerProgress;
import io.jumpmq.session.CurrentDelivery;
import io.jumpmq.session.Extensions;
import io.jumpmq.session.Handlers;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.qpid.proton.engine.Sender;

/** Finds the deliveries of a consuming link that have exceeded the consumer timeout, or their own extension. */
final class LinkTimeouts {
    /** A delivery that has had {@code millis} to be settled. */
    record Overdue(Unsettled unsettled, long millis) {}

    private final Sender link;
    private final ConnectionContext context;
    private final QueueRecord queue;
    private final OptionalLong ownMillis;
    private final Handlers handlers;
    private final ConsumerProgress progress = new ConsumerProgress();
    private final Extensions extensions = new Extensions();

    /** @param concurrency 0 if the client has stated none */
    LinkTimeouts(Sender link, ConnectionContext context, QueueRecord queue, int concurrency) {
        this.link = link;
        this.context = context;
        this.queue = queue;
        this.ownMillis = ConsumerProperties.timeoutMillis(link, queue);
        this.handlers = new Handlers(Math.max(1, concurrency));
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

    /** See {@link Extensions#extend}. */
    void extend(Unsettled one, long millis) {
        extensions.extend(one.tag(), queue, millis, context.loop().nowMillis(), () -> reached(one));
    }

    boolean isExtended(Unsettled one) {
        return extensions.has(one.tag());
    }

    /** Notes that a delivery is settled or taken back. */
    void ended(Unsettled one) {
        if (isExtended(one)) {
            extensions.end(one.tag(), handlers, context.loop().nowMillis(), millis());
        }
    }

    private long startOf(Unsettled one) {
        return progress.startOf(one.tag(), handlers.startOf(one.tag(), one.sinceMillis()));
    }

    /** The deliveries that have timed out, the oldest first. */
    List<Overdue> overdue(long nowMillis) {
        List<Overdue> found = new ArrayList<>(0);
        long timeout = millis();
        Extensions.Review review = extensions.review();
        for (var next = link.head(); next != null && next.getContext() instanceof Unsettled one; next = next.next()) {
            long usualMillis = timeout == 0 ? Extensions.NEVER : startOf(one) + timeout + 1;
            if (review.dueMillis(one.tag(), handlers, isPassed(one), usualMillis) <= nowMillis) {
                found.add(new Overdue(one, extensions.timeoutMillis(one.tag(), timeout)));
            } else if (extensions.isEmpty()) {
                break; // The later ones are not due either.
            }
        }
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

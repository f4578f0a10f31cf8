package io.jumpmq.session;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.port.Delivery;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Tells when the unsettled deliveries of one channel or link exceed their consumer timeout, or their own {@linkplain
 * Extensions extension}. The protocol keeps the deliveries, decides when to {@linkplain #review review} them, and acts
 * on those that have timed out. Belongs to the connection's loop.
 *
 * @param <T> what the protocol keeps for an unsettled delivery
 */
public final class DeliveryTimeouts<T extends DeliveryTimeouts.Timed> {
    /** The due time of a delivery that has no timeout, or whose time does not run. */
    public static final long NEVER = Long.MAX_VALUE;

    /** A delivery that the client has not settled. */
    public interface Timed {
        Delivery delivery();

        long deliveredMillis();
    }

    /** The recipient of a delivery. The defaults are those of a recipient that is no consumer, such as a basic.get. */
    public interface Recipient {
        QueueRecord queueRecord();

        /** How long the client may take to settle a delivery; 0 for no limit. */
        default long timeoutMillis(ConnectionContext context) {
            return context.consumerTimeoutMillis(queueRecord());
        }

        /** The consumer's progress by the tags of its deliveries. */
        default @Nullable ConsumerProgress progress() {
            return null;
        }

        /**
         * The consumer's progress by the times of its deliveries, among which a {@linkplain CeleryEta task with a
         * countdown} takes its place when it is due. Null unless the consumer may be a Celery worker.
         */
        default @Nullable ConsumerProgress progressInTime() {
            return null;
        }

        /** Null if the recipient shares one handler with the other recipients of its channel or link. */
        default @Nullable Handlers ownHandlers() {
            return null;
        }
    }

    private final ConnectionContext context;
    private final Function<T, Recipient> recipients;
    private final long graceMillis;
    private final LongConsumer reviewBy;
    private final Extensions extensions = new Extensions();
    private final Handlers sharedHandler = new Handlers(1);

    /**
     * Creates the timeouts of a channel or link without deliveries.
     *
     * @param graceMillis how long after the end of its consumer timeout a delivery is due
     * @param reviewBy receives the time at which a delivery may be due because an extension has begun or ended
     */
    public DeliveryTimeouts(
            ConnectionContext context, Function<T, Recipient> recipients, long graceMillis, LongConsumer reviewBy) {
        this.context = context;
        this.recipients = recipients;
        this.graceMillis = graceMillis;
        this.reviewBy = reviewBy;
    }

    /** Notes that the client has settled or extended a delivery, and so has not stopped at an earlier one. */
    public void reached(long tag, T held) {
        Recipient recipient = recipients.apply(held);
        ConsumerProgress progress = recipient.progress();
        if (progress != null && timesOutMessages(recipient)) {
            long timeoutMillis = recipient.timeoutMillis(context);
            progress.settled(tag, nowMillis(), timeoutMillis);
            ConsumerProgress inTime = recipient.progressInTime();
            if (inTime != null) {
                inTime.settled(held.deliveredMillis(), nowMillis(), timeoutMillis);
            }
        }
    }

    /** Whether the consumer has reached a later delivery. */
    public boolean isPassed(long tag, T held) {
        ConsumerProgress progress = recipients.apply(held).progress();
        return progress != null && progress.hasPassed(tag);
    }

    /** Starts a delivery's timeout again, with this duration unless an operator policy's is shorter. */
    public void extend(long tag, T held, long millis) {
        QueueRecord queue = recipients.apply(held).queueRecord();
        reviewBy.accept(extensions.extend(tag, queue, millis, nowMillis(), () -> reached(tag, held)));
    }

    public boolean isExtended(long tag) {
        return extensions.has(tag);
    }

    public boolean hasExtensions() {
        return !extensions.isEmpty();
    }

    /** Notes that a delivery is settled or taken back. */
    public void ended(long tag, T held) {
        if (extensions.has(tag)) {
            Recipient recipient = recipients.apply(held);
            extensions.end(tag, handlersOf(recipient), nowMillis(), recipient.timeoutMillis(context));
            reviewBy.accept(nowMillis());
        }
    }

    /** The duration of a delivery's extension, or its consumer timeout if it has no extension. */
    public long allowedMillis(long tag, T held) {
        return extensions.timeoutMillis(tag, recipients.apply(held).timeoutMillis(context));
    }

    /** When a consumer timeout that runs from this time is due. */
    public long dueMillis(Recipient recipient, long startMillis) {
        long timeoutMillis = recipient.timeoutMillis(context);
        return timeoutMillis == 0 ? NEVER : startMillis + timeoutMillis + graceMillis;
    }

    /** One pass over the unsettled deliveries, in the order of their tags. */
    public interface Review<T> {
        /** Returns when the next delivery of the pass times out. */
        long dueMillis(long tag, T held);
    }

    public Review<T> review() {
        Extensions.Review extended = extensions.review();
        return (tag, held) -> {
            Recipient recipient = recipients.apply(held);
            long usualMillis = dueMillis(recipient, startOf(tag, held));
            return extended.dueMillis(tag, handlersOf(recipient), isPassed(tag, held), usualMillis);
        };
    }

    /**
     * Describes a delivery if the client may hang in it. The oldest such delivery is the current one. A client that has
     * an extension does not count as hanging.
     */
    public Optional<CurrentDelivery> asCurrent(long tag, T held) {
        if (hasExtensions() || isPassed(tag, held)) {
            return Optional.empty();
        }
        Recipient recipient = recipients.apply(held);
        long startMillis = startOf(tag, held);
        return startMillis > nowMillis()
                ? Optional.empty()
                : Optional.of(new CurrentDelivery(
                        recipient.queueRecord(),
                        held.delivery(),
                        held.deliveredMillis(),
                        startMillis,
                        recipient.timeoutMillis(context)));
    }

    /** The time from which a delivery's timeout runs. A task with a countdown counts as delivered when it is due. */
    private long startOf(long tag, T held) {
        Recipient recipient = recipients.apply(held);
        long freeMillis = handlersOf(recipient).startOf(tag, held.deliveredMillis());
        ConsumerProgress progress = recipient.progress();
        if (progress == null) {
            return freeMillis;
        }
        long startMillis = progress.startOf(tag, freeMillis);
        ConsumerProgress inTime = recipient.progressInTime();
        if (inTime == null) {
            return startMillis;
        } else if (!timesOutMessages(recipient)) {
            return freeMillis;
        }
        OptionalLong eta = CeleryEta.of(held.delivery().message());
        if (eta.isEmpty()) {
            return startMillis;
        }
        long etaMillis = nowMillis() + eta.getAsLong() - context.loop().wallMillis();
        return Math.max(startMillis, inTime.startOf(etaMillis, etaMillis));
    }

    private Handlers handlersOf(Recipient recipient) {
        Handlers own = recipient.ownHandlers();
        return own == null ? sharedHandler : own;
    }

    private static boolean timesOutMessages(Recipient recipient) {
        return recipient.queueRecord().settings().retry().incidents().timesOutMessages();
    }

    private long nowMillis() {
        return context.loop().nowMillis();
    }
}

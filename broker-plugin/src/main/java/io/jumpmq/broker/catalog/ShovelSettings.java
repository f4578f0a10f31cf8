package io.jumpmq.broker.catalog;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The validated settings of a {@link Shovel}, with defaults for the keys that it omits. Their string form contains no
 * passwords.
 *
 * @param reconnectDelaySeconds the wait after a failure; with 0, a failed shovel stays stopped until it is restarted
 */
public record ShovelSettings(Source source, Target target, AckMode ackMode, int reconnectDelaySeconds) {
    /** The key that says whether an unroutable message makes the shovel wait, or is discarded. */
    public static final String MANDATORY = "dest-mandatory";

    /** When a message is acknowledged at the source. */
    public enum AckMode {
        ON_CONFIRM,
        ON_PUBLISH,
        NO_ACK;

        /** The value of the key {@code ack-mode}. */
        public String text() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /**
     * The settings that source and destination have in common. An end never has both a queue and an exchange.
     *
     * @param protocol {@code amqp091} or {@code local}
     * @param uris alternative addresses; at least one
     * @param exchangeKey the binding key at the source, and the routing key at the destination
     * @param queueArguments for the declaration of a missing queue
     * @param isPredeclared whether the shovel declares nothing at this end
     */
    public record End(
            String protocol,
            List<ShovelUri> uris,
            @Nullable String queue,
            @Nullable String exchange,
            @Nullable String exchangeKey,
            FieldTable queueArguments,
            boolean isPredeclared) {}

    /**
     * Where messages come from: a queue or an exchange.
     *
     * @param prefetch from 1 to 65,535
     * @param deletesAfterQueueLength whether the shovel ends after the messages that the queue had at its start
     * @param deleteAfterCount the number of messages after which it ends
     */
    public record Source(
            End end,
            FieldTable consumerArguments,
            int prefetch,
            boolean deletesAfterQueueLength,
            OptionalLong deleteAfterCount) {
        /** Whether the shovel deletes itself once it has moved some messages. */
        public boolean isOneTime() {
            return deletesAfterQueueLength || deleteAfterCount.isPresent();
        }
    }

    /**
     * Where messages go. If the destination is not a queue, a message keeps its exchange and its routing key unless
     * {@code end} names others.
     *
     * @param isMandatory whether an unroutable message makes the shovel wait; by default only with {@code on-confirm}
     * @param properties those that are not null replace the message's own
     */
    public record Target(
            End end,
            boolean isMandatory,
            MessageProperties properties,
            boolean addsForwardHeaders,
            boolean addsTimestampHeader) {}

    /**
     * Parses the value of a runtime parameter.
     *
     * @throws AmqpException PRECONDITION_FAILED if a key is missing, invalid, unknown or unsupported
     */
    public static ShovelSettings of(FieldTable value) {
        ShovelSettings settings = new ShovelKeys(value).settings();
        if (settings.loopsForever()) {
            throw Policy.invalid(
                    "src-queue and dest-queue are the same queue: choose another, or set src-delete-after");
        }
        return settings;
    }

    private boolean loopsForever() {
        ShovelUri from = source.end().uris().get(0);
        ShovelUri to = target.end().uris().get(0);
        return from.isLocal()
                && to.isLocal()
                && from.vhost().equals(to.vhost())
                && source.end().queue() != null
                && source.end().queue().equals(target.end().queue())
                && !source.deletesAfterQueueLength()
                && source.deleteAfterCount().isEmpty();
    }

    /**
     * Whether the shovel discards a message that is routed to no queue. It never does if the destination is a queue:
     * a missing destination queue makes the shovel fail, and declare it again.
     */
    public boolean mayDiscard() {
        return !target.isMandatory() && target.end().queue() == null;
    }

    /** The URIs of both ends. */
    public List<ShovelUri> uris() {
        return Stream.concat(source.end().uris().stream(), target.end().uris().stream())
                .toList();
    }
}

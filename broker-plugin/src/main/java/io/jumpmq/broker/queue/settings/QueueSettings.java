package io.jumpmq.broker.queue.settings;

import java.util.OptionalInt;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The settings of one queue, from its arguments and the policies that apply to it.
 *
 * @param quorum whether it follows a quorum queue's rules: delivery counts, two priorities, takeover by consumer
 *     priority
 * @param autoDelete whether it is deleted when its last consumer leaves
 * @param messageTtlMillis how long a message may wait; 0 means that it must be delivered at once
 * @param expiresMillis how long the queue may stay unused before it is deleted
 * @param maxLength the limit of ready messages
 * @param maxLengthBytes the limit for the bodies of ready messages
 * @param overflow what happens beyond those limits
 * @param deadLetterExchange where rejected, expired and overflowing messages go; null to drop them
 * @param deadLetterRoutingKey null to keep their own
 * @param deadLettersAtLeastOnce whether messages are kept until their dead letters are safe; otherwise a refused or
 *     unroutable dead letter is lost
 * @param maxPriority the highest priority; 0 for a queue without priorities
 * @param deliveryLimit how many deliveries of a message may fail before it is dead-lettered or its key is paused;
 *     {@link Integer#MAX_VALUE} for no limit. If it is empty, a quorum queue has the server's default, and any other
 *     queue has no limit. Only quorum queues and elastic queues apply it
 * @param consumerTimeoutMillis how long a consumer may take to acknowledge a delivery; empty for the server's default,
 *     0 for no limit
 * @param elastic null unless the queue is elastic
 * @param onReject what the argument or the policy asks for; {@link #retriesRejects} says what applies
 * @param limits the limits on the deliveries to all consumers together
 * @param statedWaitMillis the value of {@code expected-wait}; {@link #expectedWaitMillis} says what applies
 */
public record QueueSettings(
        boolean quorum,
        boolean durable,
        boolean autoDelete,
        OptionalLong messageTtlMillis,
        OptionalLong expiresMillis,
        OptionalLong maxLength,
        OptionalLong maxLengthBytes,
        Overflow overflow,
        @Nullable String deadLetterExchange,
        @Nullable String deadLetterRoutingKey,
        boolean deadLettersAtLeastOnce,
        int maxPriority,
        OptionalInt deliveryLimit,
        boolean singleActiveConsumer,
        OptionalLong consumerTimeoutMillis,
        @Nullable ElasticSettings elastic,
        RetrySettings retry,
        OnReject onReject,
        DeduplicationSettings deduplication,
        DeliveryLimits limits,
        OptionalLong statedWaitMillis) {

    /** A queue that is not elastic. */
    public QueueSettings(
            boolean quorum,
            boolean durable,
            boolean autoDelete,
            OptionalLong messageTtlMillis,
            OptionalLong expiresMillis,
            OptionalLong maxLength,
            OptionalLong maxLengthBytes,
            Overflow overflow,
            @Nullable String deadLetterExchange,
            @Nullable String deadLetterRoutingKey,
            boolean deadLettersAtLeastOnce,
            int maxPriority,
            OptionalInt deliveryLimit,
            boolean singleActiveConsumer,
            OptionalLong consumerTimeoutMillis) {
        this(
                quorum,
                durable,
                autoDelete,
                messageTtlMillis,
                expiresMillis,
                maxLength,
                maxLengthBytes,
                overflow,
                deadLetterExchange,
                deadLetterRoutingKey,
                deadLettersAtLeastOnce,
                maxPriority,
                deliveryLimit,
                singleActiveConsumer,
                consumerTimeoutMillis,
                null,
                RetrySettings.NONE,
                OnReject.DEAD_LETTER,
                DeduplicationSettings.NONE,
                DeliveryLimits.NONE,
                OptionalLong.empty());
    }

    /** What is dropped or refused when a queue is full. */
    public enum Overflow {
        /** The oldest messages. */
        DROP_HEAD,
        /** The new message; its publisher gets a nack. */
        REJECT_PUBLISH,
        /** As {@link #REJECT_PUBLISH}, and the new message is dead-lettered. */
        REJECT_PUBLISH_DLX
    }

    /** What a reject without requeue means. */
    public enum OnReject {
        /** The message is dead-lettered, or dropped. */
        DEAD_LETTER,
        /** The message has failed, as after a reject with requeue. */
        RETRY
    }

    /** Whether a reject without requeue is a failure to retry. That needs a delay, or the message would loop at full speed. */
    public boolean retriesRejects() {
        return onReject == OnReject.RETRY && retry.delays(true);
    }

    /**
     * How long a message of an elastic queue or of a ring's queue may normally wait or stay unacknowledged; 0 if that is unknown. It
     * affects only what the queue reports. An elastic queue's consumer timeout does not count, because it is that queue's cure for a hang.
     */
    public long expectedWaitMillis() {
        return statedWaitMillis.orElse(elastic == null ? consumerTimeoutMillis.orElse(0) : 0);
    }

    /** Whether a length limit or a TTL keeps the queue from growing while it has no consumer. */
    public boolean isBounded() {
        return maxLength.isPresent() || maxLengthBytes.isPresent() || messageTtlMillis.isPresent();
    }

    /** Whether a length limit may refuse a new message. */
    public boolean mayRefuse() {
        TenantSettings tenants = elastic == null ? null : elastic.tenants();
        return (overflow != Overflow.DROP_HEAD && (maxLength.isPresent() || maxLengthBytes.isPresent()))
                || (tenants != null && tenants.mayRefuse());
    }

    /** Whether the log keeps each message's number of failed deliveries, and consumers receive it. */
    public boolean countsDeliveries() {
        return quorum || retry.isEnabled() || (elastic != null && deliveryLimit.isPresent());
    }

    /**
     * Whether the queue works out which of a crashed consumer's deliveries caused the crash, and counts only that one
     * as failed. Other queues follow RabbitMQ: when a client closes or loses a channel, all its unsettled deliveries
     * count as failed.
     */
    public boolean isolatesFailures() {
        return elastic != null || retry.isEnabled();
    }

    /** See {@link ElasticSettings#keyChanges}. */
    public int keyChanges() {
        return elastic == null ? 0 : elastic.keyChanges();
    }

    /** Whether each message has the same key and tenant under both settings. In a plain queue it has neither. */
    public boolean findsKeysAs(QueueSettings other) {
        if (elastic == null || other.elastic == null) {
            return elastic == null && other.elastic == null;
        }
        return elastic.findsKeysAs(other.elastic);
    }

    /** Whether a queue can take the other settings without sorting its messages again. */
    public boolean mayBecome(QueueSettings next) {
        return durable == next.durable
                && autoDelete == next.autoDelete
                && quorum == next.quorum
                && maxPriority == next.maxPriority
                && singleActiveConsumer == next.singleActiveConsumer
                && (elastic == null
                        ? next.elastic == null
                        : next.elastic != null && elastic.buckets() == next.elastic.buckets())
                && keyChanges() == next.keyChanges();
    }

    /** A classic queue without any special rule. */
    public static QueueSettings plain(boolean durable, boolean autoDelete) {
        return new QueueSettings(
                false,
                durable,
                autoDelete,
                OptionalLong.empty(),
                OptionalLong.empty(),
                OptionalLong.empty(),
                OptionalLong.empty(),
                Overflow.DROP_HEAD,
                null,
                null,
                false,
                0,
                OptionalInt.empty(),
                false,
                OptionalLong.empty());
    }
}

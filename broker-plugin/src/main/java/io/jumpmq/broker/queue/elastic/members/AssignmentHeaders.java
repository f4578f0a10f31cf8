package io.jumpmq.broker.queue.elastic.members;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.delivery.AssignmentNumbers;
import io.jumpmq.broker.queue.port.Delivery;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Adds the headers {@code x-bucket} and {@code x-assignment} to the deliveries of consumers that ask for them. The
 * value of {@code x-assignment}, the <i>assignment number</i>, rises whenever a bucket's messages go to a different
 * consumer, and when a ring has moved keys to the queue.
 */
public final class AssignmentHeaders {
    /** This many assignment numbers are reserved at once. */
    static final long BLOCK = 1 << 20;

    private static final String BUCKET = "x-bucket";

    private final AssignmentNumbers numbers;
    private final LongSupplier keysVersion;

    /** The version of the queue's keys for which the current numbers are valid. */
    private long numberedVersion;

    /**
     * For each bucket, the consumer that received its current assignment number; null if the bucket's next delivery
     * needs a new number.
     */
    private final @Nullable QueueConsumer[] receivers;

    private final long[] current;

    /** @param keysVersion changes when a ring moves keys to the queue */
    AssignmentHeaders(int buckets, AssignmentNumbers numbers, LongSupplier keysVersion) {
        this.numbers = numbers;
        this.keysVersion = keysVersion;
        this.receivers = new QueueConsumer[buckets];
        this.current = new long[buckets];
    }

    /** Records which consumer got a message of the bucket. The consumer is null for a {@code basic.get}. */
    public void wentTo(int bucket, @Nullable QueueConsumer consumer) {
        if (receivers[bucket] != consumer) {
            receivers[bucket] = null;
        }
    }

    /**
     * Returns the delivery with the headers added, if its consumer asked for them. The queue's own message is not
     * changed.
     */
    public Delivery addTo(Delivery delivery, @Nullable QueueConsumer consumer) {
        int bucket = delivery.bucket();
        wentTo(bucket, consumer);
        if (consumer == null || !consumer.options().assignmentHeaders()) {
            return delivery;
        }
        long version = keysVersion.getAsLong();
        if (version != numberedVersion) {
            numberedVersion = version;
            Arrays.fill(receivers, null);
        }
        if (receivers[bucket] == null) {
            receivers[bucket] = consumer;
            current[bucket] = numbers.next();
        }
        Message message = delivery.message();
        MessageHeader header = message.header().with(BUCKET, bucket).with(AssignmentNumbers.HEADER, current[bucket]);
        return delivery.with(new Message(message.exchange(), message.routingKey(), header, message.body()));
    }

    public static MessageHeader removeFrom(MessageHeader header) {
        return header.without(BUCKET).without(AssignmentNumbers.HEADER);
    }

    /** Drops the references to consumers, which would keep their connections in memory. */
    void forget(List<QueueConsumer> leaving) {
        for (int bucket = 0; bucket < receivers.length; bucket++) {
            if (receivers[bucket] != null && leaving.contains(receivers[bucket])) {
                receivers[bucket] = null;
            }
        }
    }
}

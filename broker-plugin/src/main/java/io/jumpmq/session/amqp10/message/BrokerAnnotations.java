package io.jumpmq.session.amqp10.message;

import io.jumpmq.broker.queue.forward.DeadLetter;
import io.jumpmq.broker.request.Receipt;
import io.jumpmq.session.amqp10.types.MapSection;
import io.jumpmq.session.amqp10.types.ValueWriter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The message annotations that the broker writes. Some are sent to consumers, and others exist only in the stored
 * message.
 */
public final class BrokerAnnotations {
    /** The exchange and routing key with which a message was published. */
    static final String EXCHANGE = "x-exchange";

    static final String ROUTING_KEY = "x-routing-key";

    /**
     * The two annotations that tell a consumer how often a message has returned to a queue that counts deliveries, such
     * as a quorum queue: {@code x-acquired-count}, as in RabbitMQ 4.3, and {@code x-delivery-count}, as in 4.2.
     */
    static final String ACQUIRED_COUNT = "x-acquired-count";

    static final String DELIVERY_COUNT = "x-delivery-count";

    /**
     * Marks a stored message whose publisher omitted the durable field: it is persistent, but is delivered as not
     * durable. Consumers never see this annotation. It is not a flag of {@link Amqp10Header}, because nodes of earlier
     * releases would misread a new flag, whereas they ignore annotations that begin with {@code x-basic-}.
     */
    public static final String DURABLE_OMITTED = "x-basic-durable-omitted";

    /**
     * How many deliveries of a dead letter had failed in the quorum queue that dead-lettered it. Consumers never see
     * this annotation.
     */
    public static final String FAILURES_BEFORE_DEATH = DeadLetter.FAILED_DELIVERIES;

    /** The annotations whose stored values are never passed on to a consumer. */
    static final Set<String> NAMES = Stream.concat(
                    Stream.of(EXCHANGE, ROUTING_KEY, ACQUIRED_COUNT, DELIVERY_COUNT, DURABLE_OMITTED),
                    DeadLetter.INTERNAL_HEADERS.stream())
            .collect(Collectors.toUnmodifiableSet());

    static final Set<String> NAMES_AND_RECEIPT =
            Stream.concat(NAMES.stream(), Stream.of(Receipt.HEADER)).collect(Collectors.toUnmodifiableSet());

    private static final byte[] ONLY_DURABLE_OMITTED = withDurableOmitted(new MapSection());

    private BrokerAnnotations() {}

    /**
     * Encodes the message-annotations section with {@link #DURABLE_OMITTED} added. The array may be shared.
     *
     * @param map the publisher's annotations; null if it sent none
     */
    static byte[] durableOmitted(@Nullable ByteBuf map) {
        if (map == null) {
            return ONLY_DURABLE_OMITTED;
        }
        MapSection annotations = new MapSection();
        annotations.copy(map, Set.of(DURABLE_OMITTED));
        return withDurableOmitted(annotations);
    }

    private static byte[] withDurableOmitted(MapSection annotations) {
        ValueWriter.truth(annotations.symbol(DURABLE_OMITTED), true);
        ByteBuf out = Unpooled.buffer();
        annotations.write(Sections.MESSAGE_ANNOTATIONS, out);
        return ByteBufUtil.getBytes(out);
    }
}

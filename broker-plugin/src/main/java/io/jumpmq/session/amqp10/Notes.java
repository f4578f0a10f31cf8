package io.jumpmq.session.amqp10;

import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.port.DeliveryRequest;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.session.DeliveryRequests;
import io.jumpmq.session.amqp10.message.Amqp10Header;
import io.jumpmq.session.amqp10.types.FieldTableWriter;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import io.jumpmq.value.ReplyCode;
import io.netty.buffer.ByteBuf;
import java.math.BigDecimal;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.qpid.proton.amqp.Symbol;
import org.apache.qpid.proton.amqp.UnsignedLong;
import org.jspecify.annotations.Nullable;

/** Applies the annotations of a modified outcome to a message, for its next consumer. */
final class Notes {
    /** The size limit of an annotated message header, which could otherwise grow with every requeue. */
    private static final int MAX_HEADER_BYTES = 64 << 10;

    /** The annotation with which a consumer backs off, for this many milliseconds. */
    private static final String BACK_OFF = "x-opt-back-off";

    private Notes() {}

    /**
     * Returns the annotations that a queue keeps. The time of the retry becomes a number, because a timestamp would lose
     * its milliseconds in an AMQP 0-9-1 header. An invalid time is ignored, as in RabbitMQ 4.3.
     */
    static Map<Object, Object> keptBy(QueueSettings queue, Map<?, ?> annotations, long nowMillis) {
        Map<Object, Object> kept = new LinkedHashMap<>();
        annotations.forEach((name, value) -> {
            if (RetrySettings.DELIVERY_TIME.equals(name.toString())) {
                long millis = deliveryTime(value);
                if (millis >= 0
                        && millis <= nowMillis + DeliveryRequest.MAX_MILLIS
                        && (queue.quorum() || queue.isolatesFailures())) {
                    kept.put(name, millis);
                }
            } else if (queue.quorum() && !BACK_OFF.equals(name.toString())) {
                kept.put(name, value);
            }
        });
        return kept;
    }

    /** Negative if the value is no time. */
    private static long deliveryTime(@Nullable Object value) {
        if (value instanceof Date time) {
            return time.toInstant().toEpochMilli();
        }
        return value instanceof Long || value instanceof UnsignedLong ? ((Number) value).longValue() : -1;
    }

    /** The back-off that annotations ask for; null if they have none with a valid time. */
    static @Nullable DeliveryRequest backOff(Map<?, ?> annotations) {
        BigDecimal millis = DeliveryRequests.number(annotations.get(Symbol.valueOf(BACK_OFF)));
        return millis == null ? null : DeliveryRequests.of(DeliveryRequest.Verb.BACK_OFF, millis);
    }

    /**
     * Returns the header with these annotations added, in its original format. Annotations with the same names are
     * replaced.
     *
     * @throws AmqpException RESOURCE_ERROR if the header would become too large
     */
    static MessageHeader on(MessageHeader header, Map<?, ?> annotations) {
        ByteBuf map = FrameCodec.get().encode(annotations);
        Set<String> names = annotations.keySet().stream().map(Object::toString).collect(Collectors.toSet());
        MessageHeader noted = header instanceof Amqp10Header ours ? ours.with(map, names) : other(header, map);
        if (noted.encoded().length > MAX_HEADER_BYTES) {
            throw new AmqpException(
                    ReplyCode.RESOURCE_ERROR,
                    "these annotations would make the sections before the message body exceed " + MAX_HEADER_BYTES
                            + " bytes");
        }
        return noted;
    }

    /** For a message in another protocol's format, the annotations become headers. */
    private static MessageHeader other(MessageHeader header, ByteBuf map) {
        FieldTableWriter writer = new FieldTableWriter();
        writer.add(map, Amqp10Header::headerOf);
        MessageProperties properties = header.properties();
        FieldTable headers = Objects.requireNonNullElse(properties.headers(), FieldTable.EMPTY);
        MessageProperties noted = properties.with(headers.with(writer.table().toMap()));
        return header.format().message("", new byte[0], noted, new byte[0]).header();
    }
}

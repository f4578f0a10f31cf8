package io.jumpmq.session.amqp10;

import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.session.amqp10.message.Amqp10Header;
import io.jumpmq.session.amqp10.types.FieldTableWriter;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import io.jumpmq.value.ReplyCode;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.qpid.proton.amqp.UnsignedLong;
import org.jspecify.annotations.Nullable;

/** Applies the annotations of a modified outcome to a message, for its next consumer. */
final class Notes {
    /** The size limit of an annotated message header, which could otherwise grow with every requeue. */
    private static final int MAX_HEADER_BYTES = 64 << 10;

    /** A retry may be at most ten years away, as under {@code x-delayed-retry-min}. */
    private static final long MAX_DELAY_MILLIS = Duration.ofDays(3_650).toMillis();

    private Notes() {}

    /**
     * Returns the annotations that a queue keeps. The time of the retry becomes a number, because a timestamp would lose
     * its milliseconds in an AMQP 0-9-1 header.
     *
     * @throws AmqpException PRECONDITION_FAILED if that time is invalid
     */
    static Map<Object, Object> keptBy(QueueSettings queue, Map<?, ?> annotations, long nowMillis) {
        Map<Object, Object> kept = new LinkedHashMap<>();
        annotations.forEach((name, value) -> {
            if (RetrySettings.DELIVERY_TIME.equals(name.toString()) && (queue.quorum() || queue.isolatesFailures())) {
                kept.put(name, deliveryTime(value, nowMillis));
            } else if (queue.quorum()) {
                kept.put(name, value);
            }
        });
        return kept;
    }

    private static long deliveryTime(@Nullable Object value, long nowMillis) {
        long millis = -1;
        if (value instanceof Date time) {
            millis = time.toInstant().toEpochMilli();
        } else if (value instanceof Long || value instanceof UnsignedLong) {
            millis = ((Number) value).longValue();
        }
        if (millis < 0 || millis > nowMillis + MAX_DELAY_MILLIS) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "invalid annotation " + RetrySettings.DELIVERY_TIME + ": expected a timestamp, or a long with the"
                            + " milliseconds since 1970, at most ten years ahead");
        }
        return millis;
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

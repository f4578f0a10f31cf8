package io.jumpmq.session.amqp10;

import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.session.amqp10.message.Amqp10Header;
import io.jumpmq.session.amqp10.types.FieldTableWriter;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import io.jumpmq.value.ReplyCode;
import io.netty.buffer.ByteBuf;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/** Applies the annotations of a modified outcome to a message, for its next consumer. */
final class Notes {
    /** The size limit of an annotated message header, which could otherwise grow with every requeue. */
    private static final int MAX_HEADER_BYTES = 64 << 10;

    private Notes() {}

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

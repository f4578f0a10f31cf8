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

/** What clients note on messages that they give back: annotations, for whoever gets them next. */
final class Notes {
    /** What a message says before its body must not grow for ever. */
    private static final int MAX_HEADER_BYTES = 64 << 10;

    private Notes() {}

    /**
     * A message's header with these annotations, in its own format; those of the same names are replaced.
     *
     * @throws AmqpException RESOURCE_ERROR when it would become too long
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

    /** In another protocol they are headers. */
    private static MessageHeader other(MessageHeader header, ByteBuf map) {
        FieldTableWriter writer = new FieldTableWriter();
        writer.add(map, Amqp10Header::headerOf);
        MessageProperties properties = header.properties();
        FieldTable headers = Objects.requireNonNullElse(properties.headers(), FieldTable.EMPTY);
        MessageProperties noted = properties.with(headers.with(writer.table().toMap()));
        return header.format().message("", new byte[0], noted, new byte[0]).header();
    }
}

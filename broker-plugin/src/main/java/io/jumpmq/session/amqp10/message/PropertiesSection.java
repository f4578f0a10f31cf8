package io.jumpmq.session.amqp10.message;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.session.amqp10.types.Ids;
import io.jumpmq.session.amqp10.types.ListFields;
import io.jumpmq.session.amqp10.types.MapWriter;
import io.jumpmq.session.amqp10.types.Percent;
import io.jumpmq.session.amqp10.types.TypeCode;
import io.jumpmq.session.amqp10.types.ValueWriter;
import io.jumpmq.value.MessageProperties;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * The properties section of a message (part 3, section 3.2.4). Absent fields are null.
 *
 * @param messageId the id as {@code Values.id} returns it; the correlation id has the same form
 * @param to the address to which the message is published
 * @param subject the routing key, if the address has none
 * @param creationTime in milliseconds since 1970
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
public record PropertiesSection(
        @Nullable Object messageId,
        byte @Nullable [] userId,
        @Nullable String to,
        @Nullable String subject,
        @Nullable String replyTo,
        @Nullable Object correlationId,
        @Nullable String contentType,
        @Nullable String contentEncoding,
        @Nullable Long creationTime,
        @Nullable String groupId) {
    /** The prefix that turns an AMQP 0-9-1 reply-to, which is a plain queue name, into an AMQP 1.0 address. */
    static final String QUEUES = "/queues/";

    /** The number of fields up to and including group-id. */
    private static final int FIELDS = 11;

    public static final PropertiesSection NONE =
            new PropertiesSection(null, null, null, null, null, null, null, null, null, null);

    /** Reads the section's value. */
    public static PropertiesSection read(ByteBuf in) {
        ListFields fields = new ListFields(in);
        Object messageId = fields.id();
        byte[] userId = fields.binary();
        String to = fields.text();
        String subject = fields.text();
        String replyTo = fields.text();
        Object correlationId = fields.id();
        String contentType = fields.text();
        String contentEncoding = fields.text();
        fields.timestamp(); // absolute-expiry-time is ignored.
        Long creationTime = fields.timestamp();
        String groupId = fields.text();
        fields.unsigned(Long.MAX_VALUE); // group-sequence and reply-to-group-id are ignored.
        fields.text();
        fields.end();
        return new PropertiesSection(
                messageId,
                userId,
                to,
                subject,
                replyTo,
                correlationId,
                contentType,
                contentEncoding,
                creationTime,
                groupId);
    }

    /** Writes the section for a message from another protocol, unless all its fields would be null. */
    static void write(MessageProperties properties, ByteBuf out) {
        String replyTo = properties.replyTo();
        String userId = properties.userId();
        Long timestamp = properties.timestamp();
        int start = out.writerIndex();
        ValueWriter.section(out, Sections.PROPERTIES);
        int list = ValueWriter.begin(out, TypeCode.LIST32);
        Ids.writeText(out, properties.messageId());
        ValueWriter.binary(out, userId == null ? null : userId.getBytes(UTF_8));
        ValueWriter.string(out, null);
        ValueWriter.string(out, null);
        ValueWriter.string(out, replyTo == null ? null : QUEUES + Percent.encode(replyTo));
        Ids.writeText(out, properties.correlationId());
        ValueWriter.symbol(out, properties.contentType());
        ValueWriter.symbol(out, properties.contentEncoding());
        ValueWriter.timestamp(out, null);
        ValueWriter.timestamp(out, timestamp == null ? null : MapWriter.millis(timestamp));
        ValueWriter.string(out, properties.appId());
        ValueWriter.end(out, list, FIELDS);
        if (out.writerIndex() - list == FIELDS) {
            out.writerIndex(start); // All fields are null, so the section is omitted.
        }
    }
}

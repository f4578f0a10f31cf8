package io.jumpmq.session.amqp10.management;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.session.amqp10.message.PropertiesSection;
import io.jumpmq.session.amqp10.message.Sections;
import io.jumpmq.session.amqp10.types.FieldTableWriter;
import io.jumpmq.session.amqp10.types.Percent;
import io.jumpmq.session.amqp10.types.Values;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LongString;
import io.netty.buffer.ByteBuf;
import java.net.URLDecoder;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A request to the management node: HTTP over AMQP, as RabbitMQ 4's clients send it.
 *
 * @param id the message id as {@link Values#id} returns it; it becomes the response's correlation id
 * @param method the HTTP method
 * @param path the percent-encoded path segments; the first is empty
 * @param query the text after the question mark; empty if there is none
 * @param body the body's fields if it is a map; otherwise empty
 * @param secret the body if it is a binary or a string, such as a token; otherwise empty
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
record ManagementRequest(
        @Nullable Object id, String method, List<String> path, String query, FieldTable body, byte[] secret) {

    /**
     * Decodes a request message.
     *
     * @throws io.jumpmq.value.AmqpException SYNTAX_ERROR if the message is not a valid request
     */
    static ManagementRequest read(byte[] message) {
        try {
            return read(new Sections(message, 0));
        } catch (IndexOutOfBoundsException e) {
            throw Values.malformed("truncated section in the request");
        }
    }

    private static ManagementRequest read(Sections sections) {
        PropertiesSection properties = PropertiesSection.NONE;
        FieldTable body = FieldTable.EMPTY;
        byte[] secret = new byte[0];
        while (!sections.isEnd()) {
            if (sections.is(Sections.PROPERTIES)) {
                properties = PropertiesSection.read(sections.in());
                sections.next();
            } else if (sections.is(Sections.VALUE)) {
                ByteBuf value = sections.in().duplicate();
                body = body(sections.in());
                secret = secret(value);
                sections.next();
            } else {
                sections.skip();
            }
        }
        String to = properties.to();
        String method = properties.subject();
        if (to == null || method == null) {
            throw Values.malformed("the request's properties must include 'to' and 'subject'");
        }
        int mark = to.indexOf('?');
        return new ManagementRequest(
                properties.messageId(),
                method,
                List.of((mark < 0 ? to : to.substring(0, mark)).split("/", -1)),
                mark < 0 ? "" : to.substring(mark + 1),
                body,
                secret);
    }

    private static FieldTable body(ByteBuf in) {
        int start = in.readerIndex();
        boolean isMap = Values.isMap(Values.type(in));
        in.readerIndex(start);
        Values.check(in, Values.MAX_DEPTH);
        if (!isMap) {
            return FieldTable.EMPTY;
        }
        int end = in.readerIndex();
        in.readerIndex(start);
        FieldTableWriter fields = new FieldTableWriter();
        fields.add(in, name -> name);
        in.readerIndex(end);
        return fields.table();
    }

    private static byte[] secret(ByteBuf in) {
        int type = Values.type(in);
        byte[] bytes = new byte[Values.isBinary(type) || Values.isText(type) ? Values.length(in, type) : 0];
        in.readBytes(bytes);
        return bytes;
    }

    /** The decoded query parameters. In a query, a plus sign stands for a space. */
    Map<String, String> parameters() {
        Map<String, String> parameters = new HashMap<>();
        for (String parameter : query.split("&", -1)) {
            int equals = parameter.indexOf('=');
            if (equals >= 0) {
                String value = decoded(parameter.substring(equals + 1), text -> URLDecoder.decode(text, UTF_8));
                parameters.put(parameter.substring(0, equals), value);
            }
        }
        return parameters;
    }

    /**
     * Returns a field of the body, or the default if it is absent.
     *
     * @throws ManagementException BAD_REQUEST if the field has another type
     */
    <T> T field(String name, Class<T> type, T otherwise) {
        Object value = body.has(name) ? body.get(name) : otherwise;
        if (type.isInstance(value)) {
            return type.cast(value);
        }
        throw new ManagementException(ManagementAnswer.BAD_REQUEST, "invalid value for '" + name + "': " + value);
    }

    /** As {@link #field}, for text. */
    String text(String name, String otherwise) {
        return field(name, LongString.class, new LongString(otherwise.getBytes(UTF_8)))
                .toString();
    }

    /** Refuses a body with any field other than these. */
    void requireFields(Set<String> known) {
        for (String name : body.toMap().keySet()) {
            if (!known.contains(name)) {
                throw new ManagementException(ManagementAnswer.BAD_REQUEST, "unknown field '" + name + "'");
            }
        }
    }

    /**
     * Decodes a name in the path.
     *
     * @throws ManagementException BAD_REQUEST if its percent-encoding is invalid
     */
    static String decoded(String segment) {
        return decoded(segment, Percent::decode);
    }

    private static String decoded(String text, UnaryOperator<String> decoder) {
        try {
            return decoder.apply(text);
        } catch (IllegalArgumentException e) {
            throw new ManagementException(ManagementAnswer.BAD_REQUEST, "invalid percent-encoding: '" + text + "'");
        }
    }
}

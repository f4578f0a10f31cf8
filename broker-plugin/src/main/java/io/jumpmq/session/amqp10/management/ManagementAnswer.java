package io.jumpmq.session.amqp10.management;

import io.jumpmq.session.amqp10.message.Sections;
import io.jumpmq.session.amqp10.types.Ids;
import io.jumpmq.session.amqp10.types.MapSection;
import io.jumpmq.session.amqp10.types.TypeCode;
import io.jumpmq.session.amqp10.types.ValueWriter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Builds and sends the one response to a {@link ManagementRequest}: an HTTP status code and a value. */
final class ManagementAnswer {
    static final int OK = 200;
    static final int CREATED = 201;
    static final int NO_CONTENT = 204;
    static final int BAD_REQUEST = 400;
    static final int FORBIDDEN = 403;
    static final int NOT_FOUND = 404;
    static final int CONFLICT = 409;
    static final int INTERNAL_ERROR = 500;
    static final int UNAVAILABLE = 503;
    static final int OUTCOME_UNKNOWN = 504;

    private static final int PROPERTIES = 6;

    private final @Nullable Object id;
    private final Consumer<byte[]> client;

    /**
     * Creates a response that has not been sent yet.
     *
     * @param id the request's message id
     * @param client receives the encoded response message
     */
    ManagementAnswer(@Nullable Object id, Consumer<byte[]> client) {
        this.id = id;
        this.client = client;
    }

    /** Answers with 204 No Content. */
    void done() {
        send(NO_CONTENT, out -> out.writeByte(TypeCode.NULL));
    }

    void refuse(int status, String why) {
        send(status, out -> ValueWriter.string(out, why));
    }

    /** Answers with what {@code value} writes. */
    void send(int status, Consumer<ByteBuf> value) {
        ByteBuf out = Unpooled.buffer();
        ValueWriter.section(out, Sections.PROPERTIES);
        int properties = ValueWriter.begin(out, TypeCode.LIST32);
        ValueWriter.string(out, null); // message-id, user-id and to are null.
        ValueWriter.string(out, null);
        ValueWriter.string(out, null);
        ValueWriter.string(out, String.valueOf(status));
        ValueWriter.string(out, null);
        Ids.write(out, id);
        ValueWriter.end(out, properties, PROPERTIES);
        MapSection application = new MapSection();
        ValueWriter.string(application.string("http:response"), "1.1");
        application.write(Sections.APPLICATION_PROPERTIES, out);
        ValueWriter.section(out, Sections.VALUE);
        value.accept(out);
        client.accept(ByteBufUtil.getBytes(out));
    }
}

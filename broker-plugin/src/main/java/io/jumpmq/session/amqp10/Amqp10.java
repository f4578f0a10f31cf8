package io.jumpmq.session.amqp10;

import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.session.Connection;
import io.jumpmq.session.ConnectionContext;
import io.jumpmq.session.Protocol;
import io.jumpmq.session.amqp10.message.Amqp10Format;
import java.util.List;

/** AMQP 1.0, with SASL before it. */
public final class Amqp10 implements Protocol {
    /** "AMQP", protocol 3 (SASL), version 1.0.0. */
    public static final long SASL_HEADER = 0x414d515003010000L;

    /** The protocol itself, behind SASL. */
    public static final long HEADER = 0x414d515000010000L;

    @Override
    public String name() {
        return "AMQP 1.0";
    }

    @Override
    public long header() {
        return SASL_HEADER;
    }

    /** Who begins without SASL is told that it is wanted. */
    @Override
    public boolean recognizes(long header) {
        return header == SASL_HEADER || header == HEADER;
    }

    @Override
    public List<MessageFormat> formats() {
        return List.of(Amqp10Format.INSTANCE);
    }

    @Override
    public Connection open(long header, ConnectionContext context) {
        ConnectionMachine connection = new ConnectionMachine(context);
        connection.begin(header);
        return connection;
    }
}

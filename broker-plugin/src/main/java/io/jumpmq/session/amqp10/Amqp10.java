package io.jumpmq.session.amqp10;

import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.session.Connection;
import io.jumpmq.session.ConnectionContext;
import io.jumpmq.session.Protocol;
import io.jumpmq.session.amqp10.message.Amqp10Format;
import java.util.List;

/** The AMQP 1.0 protocol. A SASL exchange must precede it. */
public final class Amqp10 implements Protocol {
    /** "AMQP", protocol 3 (SASL), version 1.0.0. */
    public static final long SASL_HEADER = 0x414d515003010000L;

    /** The AMQP header that the client sends after SASL. */
    public static final long HEADER = 0x414d515000010000L;

    @Override
    public String name() {
        return "AMQP 1.0";
    }

    @Override
    public long header() {
        return SASL_HEADER;
    }

    /** Also accepts a client that skips SASL, so that the connection can tell it that SASL is required. */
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

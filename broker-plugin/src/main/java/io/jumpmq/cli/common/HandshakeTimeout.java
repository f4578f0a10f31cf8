package io.jumpmq.cli.common;

/** How long a command waits for an AMQP connection, and what it reports after that. */
public final class HandshakeTimeout {
    /** The timeout for the TCP connection and for the handshake, unless the URI sets {@code connection_timeout}. */
    public static final int DEFAULT_MILLIS = 20_000;

    public static final String EXPLANATION = "timed out before the AMQP handshake completed; check that this is a"
            + " reachable AMQP port and that the machine is not overloaded";

    private HandshakeTimeout() {}
}

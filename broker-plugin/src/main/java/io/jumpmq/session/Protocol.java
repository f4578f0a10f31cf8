package io.jumpmq.session;

import io.jumpmq.broker.message.MessageFormat;
import java.util.List;

/**
 * A protocol that clients may use on the broker's ports. As in all versions of AMQP, the client's first eight bytes
 * identify the protocol, which then creates the connection. Implementations are thread-safe.
 */
public interface Protocol {
    /** The length of a protocol header. */
    int HEADER_BYTES = Long.BYTES;

    /** The protocol's name and version, for the log. */
    String name();

    /**
     * The protocol header as a big-endian number. The broker also sends it to a client whose header it does not
     * recognise.
     */
    long header();

    /** Whether this header selects the protocol. */
    default boolean recognizes(long header) {
        return header == header();
    }

    /** The message formats of this protocol; empty if it carries no messages. */
    List<MessageFormat> formats();

    /**
     * Creates a connection for this protocol. Called on the connection's loop.
     *
     * @param header the protocol header, which has already been consumed from the input
     */
    Connection open(long header, ConnectionContext context);
}

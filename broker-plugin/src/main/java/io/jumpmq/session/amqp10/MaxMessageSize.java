package io.jumpmq.session.amqp10;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import org.apache.qpid.proton.amqp.UnsignedLong;
import org.apache.qpid.proton.engine.Sender;

/** The largest message that a client accepts on a link. */
record MaxMessageSize(int bytes) {
    private static final MaxMessageSize UNLIMITED = new MaxMessageSize(Integer.MAX_VALUE);

    /**
     * Reads a link's max-message-size, an unsigned long. Clients say "no limit" by leaving it out, with 0, or with a
     * size of 2 GB or more.
     */
    static MaxMessageSize of(Sender link) {
        UnsignedLong field = link.getRemoteMaxMessageSize();
        long bytes = field == null ? 0 : field.longValue();
        return bytes <= 0 || bytes >= Integer.MAX_VALUE ? UNLIMITED : new MaxMessageSize((int) bytes);
    }

    boolean isLimited() {
        return bytes < UNLIMITED.bytes;
    }

    /**
     * Checks the size of an encoded message.
     *
     * @param what names the message in the error
     * @throws AmqpException CONTENT_TOO_LARGE when it is too large
     */
    void require(int size, String what) {
        if (size > bytes) {
            throw new AmqpException(
                    ReplyCode.CONTENT_TOO_LARGE,
                    what + " has " + size + " bytes, more than the receiver's max-message-size " + bytes
                            + "; attach with a larger max-message-size");
        }
    }
}

package io.jumpmq.broker.queue.retry;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.Arrays;

/** Counts in a header of a message how often a consumer has postponed it, or backed off, in this queue. */
public final class PostponedCount {
    private static final String HEADER = "x-postponed-count";
    private static final byte[] NAME = HEADER.getBytes(UTF_8);

    private PostponedCount() {}

    /** Returns a header whose count is higher by one. */
    public static MessageHeader raised(MessageHeader header) {
        long before = header.brokerHeader(HEADER) instanceof Number count ? count.longValue() : 0;
        return header.with(HEADER, Math.min(Math.max(0, before), Integer.MAX_VALUE - 1) + 1);
    }

    /**
     * Whether a message has brought a count with it, as a replayed dead letter does, or the output of a worker that copies
     * its input's headers. A worker that gives up at some count would then give up at once.
     */
    static boolean isBrought(QueueEntry entry) {
        MessageHeader header = entry.message().header();
        return !entry.annotated()
                && !entry.relayed()
                && hasName(header.encoded())
                && header.brokerHeader(HEADER) != null;
    }

    /** A quick check, because decoding the headers of every delivery would cost more. */
    private static boolean hasName(byte[] encoded) {
        for (int at = 0; at <= encoded.length - NAME.length; at++) {
            if (encoded[at] == NAME[0] && Arrays.equals(encoded, at, at + NAME.length, NAME, 0, NAME.length)) {
                return true;
            }
        }
        return false;
    }

    static MessageHeader without(MessageHeader header) {
        return header.without(HEADER);
    }
}

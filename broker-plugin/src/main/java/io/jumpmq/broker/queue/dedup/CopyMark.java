package io.jumpmq.broker.queue.dedup;

import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.settings.DeduplicationSettings;
import io.jumpmq.value.LongString;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * The header by which a queue tells a worker's copy of a delivery from a publisher's second attempt. A queue that
 * deduplicates adds it to each delivery that has an id, so only a message that was made from a delivery has it.
 *
 * <p>The mark names the id and the stored message, and a queue treats it as a part of that id. So a copy is a new
 * message, but the same copy is accepted only once, even if a worker makes it again from a redelivery. A message that
 * has taken over the headers of a delivery, but has an id of its own, is compared by that id alone.
 */
public final class CopyMark {
    public static final String HEADER = "x-copy-mark";

    private CopyMark() {}

    /**
     * Returns the mark of a delivery, in ASCII; null if its queue does not deduplicate it. A dead letter gets one too,
     * because its copy may lack {@code x-death}.
     */
    public static @Nullable String of(Delivery delivery, long queueId, DeduplicationSettings settings) {
        MessageId id =
                settings.isEnabled() ? MessageId.ofOriginal(delivery.message().header(), settings.ids()) : null;
        return id == null ? null : prefix(id) + queueId + "." + delivery.position();
    }

    /** Returns the id by which a queue knows an arriving message, given the id that the message states. */
    static MessageId qualify(MessageId id, MessageHeader header) {
        return header.header(HEADER) instanceof LongString mark
                        && mark.toString().startsWith(prefix(id))
                ? id.with(mark.bytes())
                : id;
    }

    private static String prefix(MessageId id) {
        return HexFormat.of().toHexDigits(id.low()) + ".";
    }
}

package io.jumpmq.broker.queue.dedup;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.settings.IdSource;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * Marks a message that repeats an id on purpose, so that deduplication does not discard it. That is a message that an
 * operator, a shovel or a ring's drain moves within the cluster, or a copy that a consumer publishes of one of its
 * unsettled deliveries. The mark is an internal header, because it must stay with the message while that waits in a
 * delayed exchange. No client sees it.
 *
 * <p>A number in the header exempts the message in every queue. A text lists the {@linkplain IdSource id sources} whose
 * ids the message repeats on purpose, and a queue that takes its ids from elsewhere still checks the message.
 */
public final class Exemption {
    public static final String HEADER = "x-jumpmq-copy";

    private Exemption() {}

    /** Returns the message with an exemption in every queue. */
    public static Message grant(Message message) {
        return message.with(message.header().with(HEADER, 1));
    }

    /** Returns the message with an exemption in the queues that take their ids from one of these sources. */
    public static Message grant(Message message, List<IdSource> sources) {
        String listed = sources.stream().map(Exemption::entry).collect(Collectors.joining());
        return message.with(message.header().with(HEADER, listed));
    }

    static boolean isGranted(Message message, IdSource source) {
        Object mark = message.header().header(HEADER);
        return mark != null && (mark instanceof Number || mark.toString().contains(entry(source)));
    }

    private static String entry(IdSource source) {
        return "<" + Objects.requireNonNullElse(source.header(), "") + ">";
    }
}

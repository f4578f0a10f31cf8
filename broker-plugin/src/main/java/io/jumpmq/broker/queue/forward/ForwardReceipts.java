package io.jumpmq.broker.queue.forward;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.backlog.ForwardOutput.Route;
import io.jumpmq.broker.queue.backlog.ForwardOutput.Target;
import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.List;
import java.util.Set;

/**
 * Records which target queues have confirmed a dead letter or delayed message that still waits for other targets. The
 * record is a header of the stored message, so that the message is not sent to those queues again after a failover or a
 * restart. The header holds the message's position and then the targets' ids, as in {@code 17: 4 9}. It is trusted only
 * if the broker itself has changed the headers of the message at that position, so a publisher cannot forge it.
 */
public final class ForwardReceipts {
    public static final String HEADER = "x-jumpmq-forwarded-to";

    private ForwardReceipts() {}

    /** Returns an entry's message header, with these targets added to the list of those that have confirmed it. */
    static MessageHeader with(QueueEntry entry, List<Target> done) {
        StringBuilder value = new StringBuilder(read(entry));
        done.forEach(target -> value.append(' ').append(target.id()));
        return entry.message().header().with(HEADER, value.toString());
    }

    /**
     * Removes the targets that have already confirmed an entry from its route, which may leave none. It also removes
     * the header that lists them from the message to be sent.
     */
    static Route remaining(QueueEntry entry, Route route) {
        if (!entry.annotated()) {
            return route;
        }
        Set<String> done = Set.copyOf(List.of(read(entry).split(" ", -1)));
        Message copy = route.message();
        return new Route(
                new Message(copy.exchange(), copy.routingKey(), copy.header().without(HEADER), copy.body()),
                route.targets().stream()
                        .filter(target -> !done.contains(Long.toString(target.id())))
                        .toList());
    }

    /**
     * The value of the entry's header, if it can be trusted; otherwise a value with only the position, which lists no
     * target.
     */
    private static String read(QueueEntry entry) {
        String none = entry.position() + ":";
        String value = String.valueOf(entry.message().header().header(HEADER));
        return entry.annotated() && value.startsWith(none) ? value : none;
    }
}

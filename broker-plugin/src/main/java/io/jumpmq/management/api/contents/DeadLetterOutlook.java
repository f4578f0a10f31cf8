package io.jumpmq.management.api.contents;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Routing;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.forward.DeadLetter;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.management.api.queues.DeadLetterWarning;
import io.jumpmq.management.http.Answer;
import java.util.LinkedHashMap;
import java.util.Map;

/** Tells what becomes of skipped messages: whether their dead letters would be dropped, and how many still wait. */
final class DeadLetterOutlook {
    private DeadLetterOutlook() {}

    /** Whether a queue would receive a message's dead letter now, or the dead letter would wait until one does. */
    static boolean isKept(VirtualHost vhost, QueueRecord queue, Message message) {
        QueueSettings settings = queue.settings();
        if (settings.deadLettersAtLeastOnce()) {
            return true;
        }
        String name = settings.deadLetterExchange();
        ExchangeRecord exchange = name == null ? null : vhost.exchange(name);
        if (exchange == null) {
            return false;
        }
        DeadLetter letter = DeadLetter.of(
                message, DeathReason.REJECTED, queue.name(), exchange.name(), settings.deadLetterRoutingKey(), 0, 0);
        Routing routing = Routing.uncounted();
        vhost.routeOrDrop(exchange, letter.message(), routing);
        return routing.queueStream().anyMatch(target -> !wouldRefuse(target, message));
    }

    /** Whether a target is full. The statistics of a target on another node may be some seconds old. */
    private static boolean wouldRefuse(QueueRecord target, Message message) {
        QueueSettings settings = target.settings();
        QueueFigures figures = target.port().figures();
        return settings.overflow() == QueueSettings.Overflow.REJECT_PUBLISH
                && (figures.ready() >= settings.maxLength().orElse(Long.MAX_VALUE)
                        || figures.readyBytes() + message.bodyBytes()
                                > settings.maxLengthBytes().orElse(Long.MAX_VALUE));
    }

    /**
     * A skip's answer: this field, and the dead letters that the queue holds if one of their targets fails. Otherwise they are
     * merely in flight.
     *
     * @param unconfirmed the number of this skip's dead letters that no target has confirmed
     */
    static Answer answer(String field, Object value, QueueLeader leader, int unconfirmed) {
        boolean fails = leader.deadLettersFailSinceMillis() != Long.MAX_VALUE;
        int waiting = Math.max(unconfirmed, fails ? leader.figures().dead() : 0);
        Map<String, Object> document = new LinkedHashMap<>();
        document.put(field, value);
        document.put("dead_letters_waiting", waiting);
        DeadLetterWarning.ofWaiting(waiting).ifPresent(text -> document.put("warning", text));
        return Answer.of(document);
    }
}

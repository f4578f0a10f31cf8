package io.jumpmq.management.api.queues;

import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.text.Amounts;
import java.util.Optional;

/** The warnings about dead letters that have nowhere to go. The pages and the command line print them. */
public final class DeadLetterWarning {
    private DeadLetterWarning() {}

    /** The warning after a skip, for a queue that holds this many dead letters; empty if it holds none. */
    public static Optional<String> ofWaiting(int count) {
        return count == 0
                ? Optional.empty()
                : Optional.of(
                        "The queue still holds " + Amounts.counted(count, "dead letter")
                                + " for a target that is missing, full, down or slow. Check the dead-letter exchange and its queues.");
    }

    /** The warning that a dead-letter exchange does not exist; empty if the queue names no dead-letter exchange, or one that exists. */
    public static Optional<String> of(VirtualHost vhost, QueueSettings settings) {
        return Optional.ofNullable(settings.deadLetterExchange())
                .filter(name -> vhost.exchange(name) == null)
                .map(name -> "The dead-letter exchange '" + name + "' does not exist. Until you declare and bind it, "
                        + (settings.deadLettersAtLeastOnce()
                                ? "dead letters wait in this queue."
                                : "dead letters are dropped."));
    }
}

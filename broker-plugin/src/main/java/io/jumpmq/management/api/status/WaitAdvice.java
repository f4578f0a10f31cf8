package io.jumpmq.management.api.status;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.QueueSetting;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.management.api.common.NextCommand;
import java.time.Duration;

/**
 * Tells an operator that a wait may be normal, and how to say so. The command sets the queue's argument, because only one policy
 * applies to a queue, and a new one could displace the queue's other settings.
 */
final class WaitAdvice {
    private static final long HOUR_MILLIS = Duration.ofHours(1).toMillis();

    private WaitAdvice() {}

    static boolean isStated(QueueRecord queue) {
        return queue.settings().statedWaitMillis().isPresent();
    }

    /**
     * For a message that a consumer holds; empty if the user has stated the wait, and no moved key waits for the queue. Stating the
     * wait does not help a batch that needs the messages of moved keys, because those wait for that batch.
     */
    static String ofHeld(VirtualHost vhost, QueueRecord queue, long ageMillis) {
        return vhost.ringWaits().awaitedOf(queue.id()).stream()
                .findFirst()
                .map(wait -> VerdictDocument.sentences(
                        ofUnfilledBatch(wait.exchange(), queue), ofHeld("a long job", queue, ageMillis)))
                .orElseGet(() -> ofHeld("a batch, a long job or a countdown", queue, ageMillis));
    }

    private static String ofUnfilledBatch(String ring, QueueRecord queue) {
        return "The keys that have left this queue wait for its consumer. If that consumer waits for a full batch, the batch may"
                + " never fill. Make it acknowledge what it has, or end the wait and give up the order of those keys ("
                + new NextCommand("ring release", queue.vhost(), ring) + ").";
    }

    private static String ofHeld(String reasons, QueueRecord queue, long ageMillis) {
        return isStated(queue)
                ? ""
                : "A healthy consumer may hold a message this long, for " + reasons + ". If yours does, only "
                        + statement(
                                queue.vhost(),
                                queue.name(),
                                Math.max(ageMillis, queue.settings().expectedWaitMillis()));
    }

    /** For messages that wait; empty if the user has stated the wait. */
    static String ofWaiting(QueueRecord queue, long ageMillis) {
        return isStated(queue)
                ? ""
                : ofWaiting(
                        queue.vhost(),
                        queue.name(),
                        Math.max(ageMillis, queue.settings().expectedWaitMillis()));
    }

    static String ofWaiting(String vhost, String queue, long ageMillis) {
        return "If such a wait is normal for this queue, " + statement(vhost, queue, ageMillis);
    }

    /** The example is the next full hour. The command is in parentheses, because its names may need quotes of their own. */
    private static String statement(String vhost, String queue, long ageMillis) {
        long exampleMillis = (Math.max(0, ageMillis) / HOUR_MILLIS + 1) * HOUR_MILLIS;
        String argument = QueueSetting.EXPECTED_WAIT.argument() + "=" + exampleMillis;
        return "state the longest normal time in milliseconds, with the key expected-wait in the queue's policy or as an argument ("
                + new NextCommand("queues change", vhost, queue, argument) + ").";
    }
}

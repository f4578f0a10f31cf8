package io.jumpmq.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.RingWait;
import io.jumpmq.broker.catalog.Rings;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.simulation.EventCounts;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks once a second that the ring waits of a {@link RunningApplication} do no harm, if it has asked for no order:
 *
 * <ul>
 * <li>A wait ends within 30 s of its change or of the last progress of its old queue, unless no worker runs. A message that has
 *     counted down is no progress. The time between two polls does not count.
 * <li>A message whose key has not moved reaches a worker that has room for it, unless older messages come first.
 * </ul>
 */
final class GoodDayWaits {
    static final String STAYING_KEYS = "keys that stayed during a ring wait";

    /** A message takes a step of the story each way, and the queues ask each other once a second. */
    private static final int SLACK_SECONDS = 5;

    private static final int TIMEOUT_SECONDS = 30;

    private static final class Sent {
        final String key;
        final String queue;
        final long ringEpoch;
        final int number;
        int ageSeconds;
        int neglectedSeconds;

        Sent(String key, String queue, long ringEpoch, int number) {
            this.number = number;
            this.ringEpoch = ringEpoch;
            this.key = key;
            this.queue = queue;
        }
    }

    private final RunningApplication application;
    private final GoodDayNodes nodes;
    private final EventCounts counts;
    private final boolean applies;

    /** The messages that no worker has received yet. */
    private final Map<String, Sent> undelivered = new HashMap<>();

    private final Map<RingWait, Integer> stalledSeconds = new HashMap<>();
    private int published;

    GoodDayWaits(RunningApplication application, GoodDayNodes nodes, EventCounts counts) {
        ApplicationObjects objects = application.objects;
        this.application = application;
        this.nodes = nodes;
        this.counts = counts;
        this.applies = objects.hasRing()
                && objects.queues.isPlainRing()
                && !objects.areQueuesShared()
                && !application.row.topology.hasFanouts();
    }

    /** The event that counts the seconds of an application's waits. */
    static String secondsOfWaitsOf(OrdinaryApplication row) {
        return "seconds of ring waits of '" + row.name + "'";
    }

    private ConsistentHashRouter ring() {
        return Rings.require(nodes.running().get(0).vhost(), application.objects.distributor());
    }

    /** Notes a message that is published while the ring may change. */
    void published(String key, String message) {
        if (applies) {
            String queue =
                    ring().destinationOf(ring().hash(key.getBytes(UTF_8)), 0).name();
            undelivered.put(message, new Sent(key, queue, ring().state().epoch(), published++));
        }
    }

    /** The queue's later messages have rightly waited for this one. So have all, if it is from before the change. */
    void delivered(String queue, String message) {
        Sent first = undelivered.remove(message);
        undelivered.values().stream()
                .filter(sent -> sent.queue.equals(queue) && (first == null || first.number < sent.number))
                .forEach(sent -> sent.neglectedSeconds = 0);
    }

    /** Notes that a worker has finished a message of a queue that it had not passed. */
    void progressed(String queue) {
        stalledSeconds.keySet().removeIf(ringWait -> ringWait.queue().equals(queue));
    }

    /** Forgets the messages, because the ring changes no more. */
    void clear() {
        undelivered.clear();
    }

    void check() {
        if (!applies) {
            return;
        }
        VirtualHost vhost = nodes.running().get(0).vhost();
        List<RingWait> waits = vhost.ringWaits().of(application.objects.distributor());
        stalledSeconds.keySet().retainAll(Set.copyOf(waits));
        if (application.workers().findAny().isPresent()) {
            waits.stream().filter(wait -> !vhost.ringWaits().isChained(wait)).forEach(this::checkLength);
        }
        // A message may have gone to another queue if the ring changed while it was in flight.
        undelivered
                .values()
                .removeIf(sent -> sent.ageSeconds++ < SLACK_SECONDS
                        && sent.ringEpoch != ring().state().epoch());
        undelivered.forEach((message, sent) -> {
            boolean mayLeave = application.workers().anyMatch(worker -> worker.hasRoomIn(sent.queue))
                    && !MovedKeys.awaitedBy(vhost, vhost.queue(sent.queue)).test(sent.key);
            sent.neglectedSeconds = mayLeave ? sent.neglectedSeconds + 1 : 0;
            if (mayLeave
                    && !vhost.ringWaits()
                            .awaitedBy(vhost.queue(sent.queue).id())
                            .isEmpty()) {
                counts.add(STAYING_KEYS);
            }
            if (sent.neglectedSeconds > SLACK_SECONDS) {
                application.violated("a key that has not moved waits", message);
            }
        });
    }

    private void checkLength(RingWait ringWait) {
        int seconds = stalledSeconds.merge(ringWait, 1, Integer::sum);
        counts.add(secondsOfWaitsOf(application.row));
        if (seconds > TIMEOUT_SECONDS + SLACK_SECONDS + application.row.pollMillis / 1_000) {
            application.violated("moved keys wait for more than 30 s", ringWait.toString());
        }
    }
}

package io.jumpmq.cluster;

import io.jumpmq.broker.queue.port.DeliveryRequest.Verb;
import io.jumpmq.simulation.EventCounts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The incident of a {@link KeyedWorkStory} that makes messages of the {@link StandardQueue} wait for long, so that the
 * {@link WaitInvariants} are at stake. Workers first delay some keys. Then handlers run until messages are late, and the delays
 * end meanwhile. Healthy messages arrive throughout.
 */
final class HandlerIncidents {
    enum Delay {
        /** Workers back off with each delivery of one key. */
        REFUSED_KEY,
        /** Workers postpone the first message of many keys. */
        POSTPONED_KEYS
    }

    enum Load {
        /** The handlers of one consumer run for long. */
        BUSY_CONSUMER,
        /** Those of all consumers do. */
        BUSY_FLEET
    }

    private static final int DELAYED_MILLIS = 12_000;
    private static final int BUSY_MILLIS = 38_000;
    private static final int PUBLISH_MILLIS = 4_000;
    private static final int POSTPONED_KEYS = 100;

    private final Dice dice;
    private final EventCounts counts;
    private final ReplicatedCluster cluster;
    private final WorkNodes nodes;
    private final WorkClients clients;
    private final StandardQueue standard;
    private final Delay delay;
    private final Load load;
    private final List<Job> published = new ArrayList<>();
    private final Set<String> postponed = new HashSet<>();
    private @Nullable WorkClient busy;
    private long busyUntilMillis;

    HandlerIncidents(WorkContext context, WorkClients clients, StandardQueue standard) {
        this.dice = context.dice();
        this.counts = context.counts();
        this.cluster = context.cluster();
        this.nodes = context.nodes();
        this.delay = context.plan().delay();
        this.load = context.plan().load();
        this.clients = clients;
        this.standard = standard;
    }

    void strike() throws IOException {
        ClusteredNode node = standard.begin(delay + " and " + load);
        boolean isExtended = dice.oneIn(2);
        clients.requestWith((consumer, job) -> delays(consumer, job) || occupies(consumer, isExtended));
        List<String> delayed = IntStream.range(0, delay == Delay.REFUSED_KEY ? 1 : POSTPONED_KEYS)
                .mapToObj(i -> "w" + i)
                .toList();
        published.addAll(standard.publish(node, delayed));
        published.addAll(standard.publish(node, delayed));
        publishUntil(cluster.nowMillis() + DELAYED_MILLIS);
        counts.add("queues without memory for keys", standard.reports("key_memory", null) ? 1 : 0);
        if (dice.oneIn(2)) {
            standard.replaceLeader(delay);
        }
        busyUntilMillis = cluster.nowMillis() + BUSY_MILLIS;
        // The second message of each key waits for as long as the first one runs.
        published.addAll(standard.publishToEachKey(serving()));
        published.addAll(standard.publishToEachKey(serving()));
        publishUntil(busyUntilMillis);
        clients.requestWith((consumer, job) -> false);
        standard.awaitProcessed(published, "long waits without a loss");
        standard.end();
    }

    private boolean delays(WorkClient consumer, Job job) {
        if (!job.key.startsWith("w")) {
            return false;
        } else if (delay == Delay.REFUSED_KEY) {
            consumer.handBack(Verb.BACK_OFF, WorkQueue.STANDARD_DELAY_MILLIS, () -> counts.add("back-offs of one key"));
            return true;
        } else if (postponed.add(job.key)) {
            consumer.handBack(
                    Verb.POSTPONE, dice.between(1_000, 2 * DELAYED_MILLIS), () -> counts.add("postponed keys"));
            return true;
        }
        return false;
    }

    private boolean occupies(WorkClient consumer, boolean isExtended) {
        long millis = busyUntilMillis - cluster.nowMillis();
        if (millis <= 0) {
            return false;
        }
        busy = busy != null && busy.isOpen() && load == Load.BUSY_CONSUMER ? busy : consumer;
        if (consumer == busy) {
            clients.begin(consumer, millis, isExtended);
        }
        return consumer == busy;
    }

    private ClusteredNode serving() {
        return dice.pick(nodes.serving().toList());
    }

    /** No operator resumes the queue meanwhile, which would end a back-off. */
    private void publishUntil(long endMillis) {
        while (cluster.nowMillis() < endMillis && !standard.noteRetirement()) {
            long nextMillis = Math.min(endMillis, cluster.nowMillis() + PUBLISH_MILLIS);
            List<String> keys =
                    StandardQueue.KEYS.stream().filter(key -> dice.oneIn(4)).toList();
            published.addAll(standard.publish(serving(), keys));
            clients.await("time has passed", () -> cluster.nowMillis() >= nextMillis);
        }
    }
}

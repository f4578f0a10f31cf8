package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.settings.RetrySettings.Incidents;
import io.jumpmq.simulation.Story;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;

/**
 * An elastic queue with a delivery limit of its own meets an outage of up to four hours, and then poison messages at the head of
 * every key. No healthy message may reach the limit, and each poison message must reach it in bounded time. The healthy messages
 * keep their order, unless the service recovers just as the queue looks ahead.
 */
final class LimitStory extends Story {
    static final String OUTAGES = "outages that outlast the retries";
    static final String LOOKAHEADS = "later messages that fail in an outage";
    static final String FALSE_OUTAGES = "poison messages that look like an outage";
    static final String DEEP_POISON = "several poison messages at the head of every key";
    static final String FEW_POISON = "poison messages that are too few for an outage";

    private static final long MAX_OUTAGE_MILLIS = 4 * 3_600_000;

    /** Recognising an outage takes 5 s, and then until the next retry. */
    private static final long RECOGNITION_MILLIS = 8_000;

    private final int limit = random.nextInt(6);
    private final long retriesMillis = 1_000L * ((1 << limit) - 1);
    private final boolean hasTenants = random.nextBoolean();
    private final ScriptedQueue test =
            new ScriptedQueue((hasTenants ? ScriptedQueue.withTenants(Map.of()) : ScriptedQueue.elastic())
                    .retry(ScriptedQueue.retry(new Incidents(true, false, true, false, true)))
                    .deliveryLimit(limit));

    /** Each key's healthy messages that have not been processed. */
    private final Map<String, Queue<String>> waiting = new HashMap<>();

    LimitStory(long seed) {
        super(seed);
    }

    @Override
    protected void run() {
        test.consume("c", random.nextInt(1, 20));
        outage();
        poison();
    }

    private void publish(int keys, int poison, int healthy) {
        trace("publish " + poison + " poison and " + healthy + " healthy messages to each of " + keys
                + " keys under a limit of " + limit);
        List<String> names = new ArrayList<>();
        for (int number = 0; number < poison + healthy; number++) {
            for (String key : ScriptedQueue.names(hasTenants ? "t/k" : "k", keys)) {
                String name = key + (number < poison ? "#poison" : "#") + number;
                names.add(name);
                if (number >= poison) {
                    waiting.computeIfAbsent(key, none -> new ArrayDeque<>()).add(name);
                }
            }
        }
        test.publish(names.toArray(String[]::new));
    }

    private void outage() {
        publish(random.nextInt(Incidents.OUTAGE_KEYS, 200), 0, random.nextInt(1, 4));
        long millis = random.nextLong(MAX_OUTAGE_MILLIS);
        // The service recovers between two probes.
        for (long end = test.now + millis; test.now < end; awaitDelivery()) {
            while (!test.held().isEmpty()) {
                counts.add(
                        LOOKAHEADS,
                        test.failHeld().stream()
                                .filter(name -> !name.endsWith("#0"))
                                .count());
            }
        }
        counts.add(OUTAGES, millis > retriesMillis ? 1 : 0);
        while (!waiting.isEmpty()) {
            settleNext();
        }
        assertThat(test.output.deadLetters)
                .as("the dead letters of an outage of %d ms", millis)
                .isEmpty();
    }

    private void poison() {
        test.pass(RECOGNITION_MILLIS); // The queue returns to its full rate.
        int keys = random.nextInt(1, random.nextBoolean() ? 8 : 40);
        int depth = random.nextBoolean() ? 1 : random.nextInt(2, 5);
        publish(keys, depth, depth + random.nextInt(3));
        boolean looksLikeOutage = keys >= Incidents.OUTAGE_KEYS;
        counts.add(looksLikeOutage ? depth > 1 ? DEEP_POISON : FALSE_OUTAGES : FEW_POISON);
        // The queue needs two turns for each poison message that it passes, and then one for each that it removes.
        long deadline = test.now + (3L * depth - 2) * (retriesMillis + RECOGNITION_MILLIS);
        while (test.output.deadLetters.size() < keys * depth || !waiting.isEmpty()) {
            if (random.nextInt(20) == 0) {
                test.queue.pageOut(0);
            }
            settleNext();
            assertThat(test.now).as("the time of an attempt").isLessThanOrEqualTo(deadline);
        }
        assertThat(test.output.deadLetters).allMatch(letter -> letter.contains("poison"));
    }

    private void settleNext() {
        awaitDelivery();
        String name = test.held().get(0);
        if (name.contains("poison")) {
            test.fail(name);
            return;
        }
        waiting.compute(name.substring(0, name.indexOf('#')), (key, names) -> {
            assertThat(names).as("the waiting messages of %s", key).isNotNull();
            assertThat(name).as("the next message of %s", key).isEqualTo(names.remove());
            return names.isEmpty() ? null : names;
        });
        test.ack(name);
    }

    private void awaitDelivery() {
        if (test.held().isEmpty()) {
            assertThat(test.awaitDelivery()).as("the wait for a delivery").isNotEqualTo(ScriptedQueue.NOTHING);
        }
    }
}

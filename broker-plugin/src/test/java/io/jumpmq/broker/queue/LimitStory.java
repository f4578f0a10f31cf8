package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.settings.RetrySettings.Incidents.MAX_EXCUSED_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.settings.RetrySettings.Incidents;
import io.jumpmq.simulation.Story;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * An elastic queue with a delivery limit of its own meets an outage, and then poison messages while it is otherwise idle, or
 * ahead of each key's healthy ones. No healthy message may reach the limit in the outage, and each poison message must reach it in bounded time.
 */
final class LimitStory extends Story {
    static final String OUTAGES = "outages that outlast the retries";
    static final String FALSE_OUTAGES = "poison messages that look like an outage";
    static final String FEW_POISON = "poison messages that are too few for an outage";

    private static final long PROBE_MILLIS = 5_000;
    private static final long MAX_DELAY_MILLIS = 64_000;

    private final int limit = random.nextInt(6);
    private final boolean hasTenants = random.nextBoolean();
    private final ScriptedQueue test =
            new ScriptedQueue((hasTenants ? ScriptedQueue.withTenants(Map.of()) : ScriptedQueue.elastic())
                    .retry(ScriptedQueue.retry(new Incidents(true, false, true, false, true)))
                    .deliveryLimit(limit));

    LimitStory(long seed) {
        super(seed);
    }

    @Override
    protected void run() {
        test.consume("c", random.nextInt(1, 20));
        outage();
        poison();
    }

    private List<String> publish(String prefix, int keys) {
        String[] names = ScriptedQueue.names(hasTenants ? "t/" + prefix : prefix, keys);
        trace("publish " + keys + " " + prefix + " messages under a limit of " + limit);
        test.publish(names);
        return List.of(names);
    }

    private void outage() {
        Set<String> waiting = new HashSet<>(publish("healthy", random.nextInt(Incidents.OUTAGE_KEYS, 200)));
        long millis = random.nextLong(MAX_EXCUSED_MILLIS - 2 * MAX_DELAY_MILLIS);
        for (long end = test.now + millis; test.now < end; awaitDelivery()) {
            test.failHeld();
        }
        counts.add(OUTAGES, millis > (limit + 1) * MAX_DELAY_MILLIS ? 1 : 0);
        assertThat(test.output.deadLetters)
                .as("the dead letters of an outage of %d ms", millis)
                .isEmpty();

        while (!waiting.isEmpty()) {
            awaitDelivery();
            String next = test.held().get(0);
            assertThat(waiting.remove(next)).as("%s is processed once", next).isTrue();
            test.ack(next);
        }
    }

    private void poison() {
        List<String> poison = publish("poison", random.nextInt(1, random.nextBoolean() ? 8 : 40));
        int keys = poison.size();
        Set<String> behind = new HashSet<>();
        if (random.nextBoolean()) {
            poison.forEach(name -> behind.add(name + "#healthy"));
            test.publish(behind.stream().sorted().toArray(String[]::new));
        }
        boolean looksLikeOutage = keys >= Incidents.OUTAGE_KEYS;
        counts.add(looksLikeOutage ? FALSE_OUTAGES : FEW_POISON);
        // Each attempt waits for its delay, and then for its turn as a probe.
        long deadline = test.now
                + (looksLikeOutage ? MAX_EXCUSED_MILLIS : 0)
                + (limit + 2) * (MAX_DELAY_MILLIS + keys * PROBE_MILLIS);
        while (test.output.deadLetters.size() < keys || !behind.isEmpty()) {
            awaitDelivery();
            assertThat(test.now).as("the time of an attempt").isLessThanOrEqualTo(deadline);
            for (String held : test.held()) {
                if (behind.remove(held)) {
                    test.ack(held);
                } else {
                    test.fail(held);
                }
            }
        }
    }

    private void awaitDelivery() {
        if (test.held().isEmpty()) {
            assertThat(test.awaitDelivery()).as("the wait for a delivery").isNotEqualTo(ScriptedQueue.NOTHING);
        }
    }
}

package io.jumpmq.broker.queue;

import static io.jumpmq.broker.queue.port.DeliveryRequest.Verb.BACK_OFF;
import static io.jumpmq.broker.queue.port.DeliveryRequest.Verb.POSTPONE;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.queue.port.DeliveryRequest;
import io.jumpmq.broker.queue.port.DeliveryRequest.Outcome;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.settings.TenantSettings;
import io.jumpmq.simulation.Seeds;
import io.jumpmq.simulation.Story;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Workers postpone keys beside failures, outages, back-offs and failovers, in a queue with small internal limits. A
 * postponement that the queue has granted must hold and be counted, each key must stay in order, and those that it has
 * granted for years must stop no other key while the node has memory.
 */
class PostponementStoryTest {
    @Test
    @Tag("story")
    void postponementsHoldAndStopNoOtherKeyForOneSeed() {
        Seeds.one().run(Run::new);
    }

    @Test
    @Tag("slow")
    void postponementsHoldAndStopNoOtherKey() {
        Seeds.from(1, 100).run(Run::new, counts -> {
            System.out.println(counts);
            Stream.of(
                            "postponements",
                            "postponements in an outage",
                            "failovers",
                            "buckets held for lack of memory",
                            "exact counts")
                    .forEach(event -> assertThat(counts.of(event)).as(event).isPositive());
        });
    }

    private static final class Run extends Story {
        private static final int STEPS = 400;

        private final int keys = oneOf(8, 40, 120);
        private final int failingPercent = oneOf(0, 10, 90);
        private final int failoversIn1000 = oneOf(0, 20);
        private final ScriptedQueue test;

        /** Each key's messages that are not acknowledged, the oldest first. */
        private final Map<String, Deque<String>> unfinished = new TreeMap<>();

        /** The time before which the queue has promised not to deliver a key. */
        private final Map<String, Long> promised = new HashMap<>();

        /** The keys whose messages the workers always postpone for years. */
        private final Set<String> unwanted = new HashSet<>();

        private boolean hasFailedOver;
        private boolean hasBackedOff;
        private int published;

        Run(long seed) {
            super(seed);
            TenantSettings tenants =
                    random.nextBoolean() ? null : new TenantSettings("tenant", 0, TenantRules.DEFAULT, Map.of());
            Balance balance = List.of(Balance.values()).get(random.nextInt(Balance.values().length));
            test = new ScriptedQueue(ScriptedQueue.elastic()
                    .deliveryLimit(1_000_000)
                    .elastic(new ElasticSettings(
                            16, null, null, ElasticSettings.PER_KEY, 0, 0, Map.of(), balance, tenants)));
            test.output.capacities = DrawnCapacities.from(random);
            test.limitParkedKeys(DrawnCapacities.parkedKeys(random));
            test.failOver(); // The new queue has those limits.
        }

        private int oneOf(int... values) {
            return values[random.nextInt(values.length)];
        }

        @Override
        protected String describe() {
            return test.queue.settings() + ", " + test.output.capacities + ", "
                    + test.queue.keys().figures();
        }

        @Override
        protected void run() {
            test.consume("c", oneOf(1, 3, 20));
            for (int step = 0; step < STEPS; step++) {
                int choice = random.nextInt(100);
                if (random.nextInt(1_000) < failoversIn1000) {
                    failOver(oneOf(1, 3, 20));
                } else if (choice < 30) {
                    publish(random.nextInt(keys));
                } else if (choice < 85 && !test.held().isEmpty()) {
                    handle(test.held().get(random.nextInt(test.held().size())));
                } else {
                    trace("time passes");
                    test.pass(random.nextInt(1_500));
                }
                check();
            }
            drain();
        }

        private void failOver(int prefetch) {
            trace("failover");
            counts.add("failovers");
            hasFailedOver = true;
            test.failOver();
            test.consume("c", prefetch);
        }

        private void publish(int number) {
            String key = "t" + number % 3 + "/k" + number;
            if (!unfinished.containsKey(key) && random.nextInt(4) == 0) {
                unwanted.add(key);
            }
            String name = key + "#" + published++;
            trace("publish " + name);
            unfinished.computeIfAbsent(key, unused -> new ArrayDeque<>()).add(name);
            test.publish(name);
        }

        private void handle(String name) {
            int choice = random.nextInt(100);
            if (unwanted.contains(keyOf(name))) {
                postpone(name, DeliveryRequest.MAX_MILLIS);
            } else if (choice < 15) {
                postpone(name, oneOf(500, 5_000, 60_000));
            } else if (choice < 17) {
                trace("back off " + name);
                hasBackedOff = true;
                assertThat(test.request(BACK_OFF, name, 2_000)).isEqualTo(Outcome.DONE);
            } else if (random.nextInt(100) < failingPercent) {
                trace("fail " + name);
                test.fail(name);
            } else {
                acknowledge(name);
            }
        }

        private void postpone(String name, long millis) {
            counts.add("postponements");
            counts.add("postponements in an outage", test.hasOutage() ? 1 : 0);
            trace("postpone " + name + " for " + millis);
            assertThat(test.request(POSTPONE, name, millis)).isEqualTo(Outcome.DONE);
            promised.put(keyOf(name), test.now + millis);
        }

        private void acknowledge(String name) {
            trace("acknowledge " + name);
            unfinished.get(keyOf(name)).remove();
            test.ack(name);
        }

        private static String keyOf(String name) {
            return name.substring(0, name.indexOf('#'));
        }

        private void check() {
            for (String name : test.held()) {
                assertThat(name).isEqualTo(unfinished.get(keyOf(name)).peek());
                assertThat(test.now)
                        .as("the time of %s", name)
                        .isGreaterThanOrEqualTo(promised.getOrDefault(keyOf(name), 0L));
            }
            int postponed = (int) promised.entrySet().stream()
                    .filter(key -> key.getValue() > test.now && !isStuck(key.getKey()))
                    .count();
            // A new leader counts a key only once it has offered its message. A due key counts until it is its turn.
            boolean mayBeLate = test.output.capacities.dueKeys() < keys || hasBackedOff;
            assertThat(test.queue.keys().figures().postponedKeys())
                    .isBetween(hasFailedOver ? 0 : postponed, mayBeLate ? keys : postponed);
            counts.add("exact counts", hasFailedOver ? 0 : postponed);
            counts.add(
                    "buckets held for lack of memory",
                    test.queue.keys().figures().heldBuckets());
        }

        /** A key stays stuck if the service refuses only that key. The queue lists it without its tenant. */
        private boolean isStuck(String key) {
            return test.stuckKeys().contains(key.substring(key.indexOf('/') + 1));
        }

        /** The node has memory, and the consumer acknowledges everything. Only the keys that were promised a wait of years may remain. */
        private void drain() {
            test.limitParkedKeys(Integer.MAX_VALUE);
            for (int seconds = 0; !expectedMessages().isEmpty(); seconds++) {
                assertThat(seconds).as("the wait of %s", expectedMessages()).isLessThan(600);
                test.pass(1_000);
                check();
                test.held().forEach(this::acknowledge);
            }
        }

        private List<String> expectedMessages() {
            return unfinished.entrySet().stream()
                    .filter(key -> promised.getOrDefault(key.getKey(), 0L) < test.now + DeliveryRequest.MAX_MILLIS / 2)
                    .flatMap(key -> key.getValue().stream())
                    .toList();
        }
    }
}

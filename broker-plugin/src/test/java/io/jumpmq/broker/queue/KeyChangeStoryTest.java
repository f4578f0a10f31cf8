package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.consumer.ConsumerEndpoint;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.elastic.keys.MessageKeys;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.settings.RetrySettings;
import io.jumpmq.broker.queue.settings.TenantRules;
import io.jumpmq.broker.queue.settings.TenantSettings;
import io.jumpmq.broker.queue.stats.ElasticFigures;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.simulation.Seeds;
import io.jumpmq.simulation.Story;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Changes the key and the tenant of a busy queue at random moments, also twice in a row and between two leaders. Each delivery
 * must be the oldest unfinished message of its current key, and that key must have no other unsettled delivery.
 */
class KeyChangeStoryTest {
    @Test
    @Tag("story")
    void everyKeyStaysInOrderAndNoMessageIsLostForOneSeed() {
        Seeds.one().run(Run::new);
    }

    @Test
    @Tag("slow")
    void everyKeyStaysInOrderAndNoMessageIsLost() {
        Seeds.from(1, 300).run(Run::new, counts -> {
            System.out.println(counts);
            Stream.of(
                            "became elastic",
                            "changes with unsettled deliveries",
                            "changes with a load in flight",
                            "changes with a dead letter in flight",
                            "changes by a new leader",
                            "failovers while sorting",
                            "lists that were outdated",
                            "deliveries in order")
                    .forEach(event -> assertThat(counts.of(event)).as(event).isPositive());
        });
    }

    private static final class Run extends Story implements ConsumerEndpoint {
        private record Held(Delivery delivery, QueueConsumer consumer) {}

        private final BucketLog log = new BucketLog();
        private final RecordingOutput output = new RecordingOutput();
        private final boolean isQuorum = random.nextBoolean();
        private final List<QueueConsumer> consumers = new ArrayList<>();
        private final List<Held> held = new ArrayList<>();

        /** The unfinished messages by position. */
        private final TreeMap<Long, Message> unfinished = new TreeMap<>();

        private QueueSettings settings = random.nextBoolean() ? rules().settings() : draw(0);
        private MessageQueue queue;
        private long now = QueueUnderTest.START;
        private int published;

        Run(long seed) {
            super(seed);
            output.capacities = DrawnCapacities.from(random);
            log.loadsInOrder = true;
            queue = new MessageQueue("q", settings, output, log, now);
        }

        private Rules rules() {
            Rules rules = Rules.plain().durable().deadLettering().deliveryLimit(1_000_000);
            return isQuorum ? rules.quorum() : rules;
        }

        private QueueSettings draw(int keyChanges) {
            TenantSettings tenants =
                    random.nextBoolean() ? null : new TenantSettings(null, 1, TenantRules.DEFAULT, Map.of());
            Balance balance = List.of(Balance.values()).get(random.nextInt(Balance.values().length));
            ElasticSettings elastic = new ElasticSettings(
                    16,
                    null,
                    random.nextBoolean() ? "message_id" : null,
                    ElasticSettings.PER_KEY,
                    0,
                    0,
                    Map.of(),
                    balance,
                    tenants,
                    keyChanges);
            return rules().elastic(elastic)
                    .retry(random.nextBoolean() ? RetrySettings.NONE : KeyedQueue.retryAfter(50))
                    .settings();
        }

        @Override
        protected void run() {
            for (int step = 0; step < 400; step++) {
                step();
                assertThat(queue.ready() + queue.unacknowledged())
                        .as("messages")
                        .isEqualTo(unfinished.size());
            }
            join();
            for (int step = 0; step < 20_000 && !unfinished.isEmpty(); step++) {
                settle(Settlement.ACK);
                load();
                tick(held.isEmpty() && log.answers.isEmpty() ? 1_000 : 1);
            }
            confirmDeadLetters();
            while (!log.answers.isEmpty()) {
                load();
            }
            assertThat(unfinished).as("undelivered messages").isEmpty();
            assertThat(log.kept).as("messages left in the log").isEmpty();
            QueueFigures figures = queue.figures();
            assertThat(List.of(
                            figures.pagedOut(),
                            figures.persistent(),
                            figures.heldBytes(),
                            figures.persistentBytes(),
                            queue.statistics().heldFootprint(),
                            queue.deliveryMemory().footprint()))
                    .allMatch(count -> count.longValue() == 0);
            assertThat(
                            settings.elastic() == null
                                    ? null
                                    : queue.statistics().elasticFigures().keyChange())
                    .isNull();
        }

        private void step() {
            switch (random.nextInt(32)) {
                case 0 -> change();
                case 1 -> {
                    if (random.nextBoolean()) {
                        failOver();
                    }
                }
                case 2, 3 -> join();
                case 4 -> leave();
                case 5 -> queue.pageOut(random.nextInt(2_000));
                case 6 -> settle(Settlement.REJECT);
                case 7, 8 -> settle(Settlement.REQUEUE);
                case 9 -> confirmDeadLetters();
                case 10, 11 -> tick(random.nextInt(100));
                case 12, 13, 14, 15 -> load();
                case 16, 17, 18, 19, 20, 21 -> settle(Settlement.ACK);
                default -> publish();
            }
        }

        private void publish() {
            Letter letter = Letter.of("m" + published++).key(key()).id(key());
            Message message = (random.nextInt(4) == 0 ? letter : letter.persistent()).message();
            // The queue may write a record of the tenant first, so the position is known only afterwards.
            unfinished.put(Long.MAX_VALUE, message);
            queue.publish(message, null, now);
            unfinished.put(queue.nextPosition() - 1, unfinished.remove(Long.MAX_VALUE));
        }

        private String key() {
            return "t" + random.nextInt(5) + "." + random.nextInt(3);
        }

        private void change() {
            QueueSettings next = draw(settings.keyChanges() + 1);
            trace("change to " + next.elastic());
            counts.add("became elastic", settings.elastic() == null ? 1 : 0);
            counts.add("changes with unsettled deliveries", Math.min(1, held.size()));
            counts.add("changes with a load in flight", Math.min(1, log.answers.size()));
            counts.add("changes with a dead letter in flight", Math.min(1, output.deadEntries.size()));
            long revision = queue.prepareKeyChange();
            LogListener.Recovered listed = log.recovered(-1);
            if (random.nextBoolean()) {
                confirmDeadLetters(); // A target's answer does not wait for the change.
            }
            settings = next;
            if (!queue.changeKeys(next, listed, revision, now)) {
                counts.add("lists that were outdated");
                assertThat(queue.changeKeys(next, log.recovered(-1), queue.prepareKeyChange(), now))
                        .isTrue();
            }
        }

        /** Starts a new leader, which may have another key. The consumers keep their deliveries. */
        private void failOver() {
            trace("fail over");
            confirmDeadLetters();
            queue.logEverything(true);
            ElasticFigures figures = queue.statistics().elasticFigures();
            counts.add(
                    "failovers while sorting",
                    figures != null
                                    && figures.keyChange() != null
                                    && figures.keyChange().unsortedMessages() > 0
                            ? 1
                            : 0);
            long next = queue.nextPosition();
            long seen = queue.noteSeen();
            queue.abandon();
            log.answers.clear();
            if (random.nextBoolean()) {
                settings = draw(settings.keyChanges() + 1);
                counts.add("changes by a new leader");
            }
            queue = new MessageQueue("q", settings, output, log, now);
            queue.publishFrom(next);
            queue.update(settings, now);
            queue.recover(log.recovered(seen), now, () -> {});
            Map<QueueConsumer, QueueConsumer> resumed = new HashMap<>();
            consumers.replaceAll(old -> resumed.computeIfAbsent(old, unused -> consumer()));
            consumers.forEach(consumer -> queue.join(consumer, now));
            held.replaceAll(old -> {
                Stored stored = log.kept.get(old.delivery.position());
                QueueConsumer consumer = resumed.get(old.consumer);
                return new Held(
                        new Delivery(
                                stored.message(),
                                stored.position(),
                                queue.claims().claim(stored, consumer),
                                0,
                                0),
                        consumer);
            });
            queue.tick(now);
        }

        private QueueConsumer consumer() {
            return new QueueConsumer(this, "c", false, false, 1 + random.nextInt(6), false, 0);
        }

        private void join() {
            if (consumers.size() < 3) {
                consumers.add(consumer());
                queue.add(consumers.get(consumers.size() - 1), now);
            }
        }

        /** Cancels a consumer, whose channel keeps its deliveries. */
        private void leave() {
            if (!consumers.isEmpty()) {
                queue.remove(consumers.remove(random.nextInt(consumers.size())), now);
            }
        }

        private void settle(Settlement how) {
            if (!held.isEmpty()) {
                Delivery delivery = held.remove(random.nextInt(held.size())).delivery;
                trace(how + " " + delivery.position());
                if (how != Settlement.REQUEUE) {
                    unfinished.remove(delivery.position());
                }
                queue.settle(how, List.of(delivery), now);
            }
        }

        private void confirmDeadLetters() {
            while (!output.deadEntries.isEmpty()) {
                output.target.confirm(output.deadEntries.remove(0), now);
            }
        }

        private void load() {
            if (!log.answers.isEmpty()) {
                queue.loaded(log.answers.remove(), now);
            }
        }

        /** Ticks only when the queue has asked for it. */
        private void tick(long millis) {
            now += millis;
            if (queue.nextDeadline() <= now) {
                queue.tick(now);
            }
        }

        @Override
        public void deliver(QueueConsumer consumer, Delivery delivery) {
            trace("deliver " + delivery.position());
            ElasticSettings elastic = queue.settings().elastic();
            if (elastic != null) {
                MessageKeys keys = new MessageKeys(elastic);
                long key = keys.hashOf(delivery.message());
                assertThat(unfinished.headMap(delivery.position()).values())
                        .as("earlier messages of the key")
                        .noneMatch(other -> keys.hashOf(other) == key);
                assertThat(held)
                        .as("unsettled deliveries of the key")
                        .noneMatch(other -> keys.hashOf(other.delivery.message()) == key);
                counts.add("deliveries in order");
            }
            held.add(new Held(delivery, consumer));
        }

        @Override
        public void cancelled(QueueConsumer consumer) {
            throw new AssertionError(consumer + " is cancelled");
        }

        @Override
        public void wantsCredit(QueueConsumer consumer) {
            throw new AssertionError(consumer + " needs no credit");
        }

        @Override
        public void creditReturned(QueueConsumer consumer, int count) {
            throw new AssertionError(consumer + " has no credit");
        }
    }
}

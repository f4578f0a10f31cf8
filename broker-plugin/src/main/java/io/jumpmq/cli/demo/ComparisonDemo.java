package io.jumpmq.cli.demo;

import static io.jumpmq.cli.demo.SideBySide.nowMillis;
import static io.jumpmq.text.Amounts.count;
import static io.jumpmq.text.Amounts.seconds;

import com.rabbitmq.client.Connection;
import io.jumpmq.cli.demo.TroubledFleet.Reading;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * {@code jumpmq demo compare}: a ring and an elastic queue get the same messages at the same time, and have the same
 * consumers. Some keys are hot, one consumer is slow, and one key fails for a while.
 */
final class ComparisonDemo {
    /**
     * How long the comparison runs. The elastic queue moves buckets between consumers once a second, and needs several
     * such moves to even out the load.
     */
    private static final int SECONDS = 14;

    private static final int MESSAGES_PER_SECOND = 100;
    private static final int MESSAGES = SECONDS * MESSAGES_PER_SECOND;
    private static final int SECONDS_PER_ROW = 2;
    private static final int FAILS_FROM_SECOND = 2;
    private static final int FAILS_UNTIL_SECOND = 8;

    /** The ring or the elastic queue, with its consumers. */
    private record Side(KeyedWorkload workload, TroubledFleet fleet) {
        void publish(int key, boolean keyFails) throws IOException, InterruptedException, TimeoutException {
            fleet.setKeyFails(keyFails);
            fleet.publishing(key);
            workload.publish(key, key + 1, 1);
        }
    }

    private final List<Integer> keys = ZipfKeys.sample().subList(0, MESSAGES);
    private final Side ring;
    private final Side elastic;
    private final Consumer<String> say;
    private final SideBySide table;

    private ComparisonDemo(Side ring, Side elastic, Consumer<String> say) {
        this.ring = ring;
        this.elastic = elastic;
        this.say = say;
        this.table = new SideBySide(say);
    }

    /**
     * The demo succeeds if the elastic queue kept every key in order. The other results also depend on how busy the
     * machine is.
     */
    static Finding run(Connection connection, Consumer<String> say)
            throws IOException, InterruptedException, TimeoutException {
        TroubledFleet elasticFleet = new TroubledFleet(MESSAGES, SideBySide::nowMillis);
        TroubledFleet ringFleet = new TroubledFleet(MESSAGES, SideBySide::nowMillis);
        try (KeyedWorkload elastic = KeyedWorkload.onElasticType(connection, Map.of(), ZipfKeys.KEYS, elasticFleet);
                KeyedWorkload ring = KeyedWorkload.onRing(connection, ZipfKeys.KEYS, ringFleet)) {
            for (int consumer = 1; consumer <= TroubledFleet.CONSUMERS; consumer++) {
                ring.join(consumer);
                elastic.join(consumer);
            }
            ComparisonDemo demo = new ComparisonDemo(new Side(ring, ringFleet), new Side(elastic, elasticFleet), say);
            demo.introduce();
            return demo.measure();
        }
    }

    private void introduce() {
        say.accept(String.format(
                Locale.ROOT,
                """

                A ring beside an elastic queue, for %d s
                  ring           a consistent-hash exchange with one queue for each consumer
                  elastic queue  one queue, declared with x-queue-type=elastic

                Each gets the same %d messages a second, and has %d consumers with prefetch %d.
                  hot keys       the hottest of %,d keys has %.1f %% of the messages
                  slow consumer  one consumer takes %d ms for a message, the others %d ms
                  failing key    for %d s, the consumers fail on one key and requeue its message

                """,
                SECONDS,
                MESSAGES_PER_SECOND,
                TroubledFleet.CONSUMERS,
                ring.fleet.prefetch(),
                keys.stream().distinct().count(),
                ZipfKeys.hottestPercent(keys),
                TroubledFleet.SLOW_WORK_MILLIS,
                TroubledFleet.WORK_MILLIS,
                FAILS_UNTIL_SECOND - FAILS_FROM_SECOND));
        table.timelineRow("", "", "ring", "", "elastic queue", "");
        table.timelineRow("time", "backlog", "longest wait", "backlog", "longest wait", "");
    }

    private Finding measure() throws IOException, InterruptedException, TimeoutException {
        long startMillis = nowMillis();
        for (int second = SECONDS_PER_ROW; ; second += SECONDS_PER_ROW) {
            boolean keyFails = second > FAILS_FROM_SECOND && second <= FAILS_UNTIL_SECOND;
            for (int i = (second - SECONDS_PER_ROW) * MESSAGES_PER_SECOND; i < second * MESSAGES_PER_SECOND; i++) {
                ring.publish(keys.get(i), keyFails);
                elastic.publish(keys.get(i), keyFails);
                TimeUnit.MILLISECONDS.sleep(startMillis + 1_000L * (i + 1) / MESSAGES_PER_SECOND - nowMillis());
            }
            Reading ofRing = ring.fleet.read();
            Reading ofElastic = elastic.fleet.read();
            table.timelineRow(
                    second + " s",
                    count(ofRing.backlog()),
                    seconds(ofRing.waitMillis()),
                    count(ofElastic.backlog()),
                    seconds(ofElastic.waitMillis()),
                    keyFails ? "one key fails" : "");
            if (second >= SECONDS) {
                return conclude(ofRing, ofElastic);
            }
        }
    }

    private Finding conclude(Reading ofRing, Reading ofElastic) {
        int ringOutOfOrder = ring.workload.takeKeysOutOfOrder();
        int elasticOutOfOrder = elastic.workload.takeKeysOutOfOrder();
        say.accept("  The longest wait is the age of the oldest unprocessed message of a healthy key.\n\n");
        table.resultRow("", "ring", "elastic queue");
        table.resultRow("messages processed", count(ofRing.processed()), count(ofElastic.processed()));
        table.resultRow("attempts on the failing key", count(ofRing.failures()), count(ofElastic.failures()));
        table.resultRow("other keys held up by it", count(ofRing.keysHeldUp()), count(ofElastic.keysHeldUp()));
        table.resultRow("keys out of order", count(ringOutOfOrder), count(elasticOutOfOrder));
        say.accept("""
                  A ring ties each key to one consumer. An elastic queue moves keys away from a
                  consumer that falls behind, and retries a failing key while the others flow.
                """);
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("messages", MESSAGES);
        json.put("ring", json(ofRing, ringOutOfOrder));
        json.put("elastic", json(ofElastic, elasticOutOfOrder));
        return new Finding(
                elasticOutOfOrder == 0,
                "The elastic queue kept every key in order, and ended with a backlog of %s; the ring with %s."
                        .formatted(count(ofElastic.backlog()), count(ofRing.backlog())),
                Map.of("compare", json));
    }

    private static Map<String, Object> json(Reading reading, int keysOutOfOrder) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("processed", reading.processed());
        json.put("backlog", reading.backlog());
        json.put("longest_wait_ms", reading.waitMillis());
        json.put("failed_attempts", reading.failures());
        json.put("keys_held_up", reading.keysHeldUp());
        json.put("keys_out_of_order", keysOutOfOrder);
        return json;
    }
}

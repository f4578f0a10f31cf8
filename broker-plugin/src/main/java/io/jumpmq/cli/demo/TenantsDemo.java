package io.jumpmq.cli.demo;

import static io.jumpmq.cli.demo.FloodedFleet.CONSUMERS;
import static io.jumpmq.cli.demo.FloodedFleet.SMALL_TENANTS;
import static io.jumpmq.cli.demo.SideBySide.nowMillis;
import static io.jumpmq.text.Amounts.count;
import static io.jumpmq.text.Amounts.seconds;

import com.rabbitmq.client.Connection;
import io.jumpmq.cli.demo.FloodedFleet.Reading;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * {@code jumpmq demo tenants}: two elastic queues get the same messages at the same time, and only one has tenants. One
 * tenant floods them, and then all its messages fail for a while.
 */
final class TenantsDemo {
    private static final int SECONDS = 12;
    private static final int SECONDS_PER_ROW = 2;
    private static final int MESSAGES_PER_SECOND = 50;
    private static final int FLOOD = 1_200;
    private static final int FLOOD_SECOND = 2;
    private static final int FAILS_FROM_SECOND = 4;
    private static final int FAILS_UNTIL_SECOND = 10;
    private static final int KEYS = SMALL_TENANTS + FLOOD;

    /** One of the queues, with its consumers. */
    private record Side(KeyedWorkload workload, FloodedFleet fleet) implements AutoCloseable {
        static Side declare(Connection connection, Map<String, Object> arguments) throws IOException {
            FloodedFleet fleet = new FloodedFleet(FLOOD + SECONDS * MESSAGES_PER_SECOND, SideBySide::nowMillis);
            return new Side(KeyedWorkload.onElasticType(connection, arguments, KEYS, fleet), fleet);
        }

        @Override
        public void close() throws IOException {
            workload.close();
        }
    }

    private final Side without;
    private final Side with;
    private final Consumer<String> say;
    private final SideBySide table;

    private TenantsDemo(Side without, Side with, Consumer<String> say) {
        this.without = without;
        this.with = with;
        this.say = say;
        this.table = new SideBySide(say);
    }

    /** The demo succeeds if both queues kept every key in order. The delays also depend on how busy the machine is. */
    static Finding run(Connection connection, Consumer<String> say)
            throws IOException, InterruptedException, TimeoutException {
        try (Side with = Side.declare(connection, Map.of("x-tenant-header", KeyedWorkload.TENANT_HEADER));
                Side without = Side.declare(connection, Map.of())) {
            for (int consumer = 1; consumer <= CONSUMERS; consumer++) {
                without.workload.join(consumer);
                with.workload.join(consumer);
            }
            TenantsDemo demo = new TenantsDemo(without, with, say);
            demo.introduce();
            demo.measure();
            return demo.conclude();
        }
    }

    private void introduce() {
        say.accept(String.format(
                Locale.ROOT,
                """

                An elastic queue without and with x-tenant-header, for %d s
                Each has %d consumers, and gets %d messages a second from %d small tenants.
                  flood   one more tenant publishes %,d messages at once
                  outage  for %d s, the consumers fail on all messages of that tenant

                """,
                SECONDS,
                CONSUMERS,
                MESSAGES_PER_SECOND,
                SMALL_TENANTS,
                FLOOD,
                FAILS_UNTIL_SECOND - FAILS_FROM_SECOND));
        table.timelineRow("", "", "without", "", "with tenants", "");
        table.timelineRow("time", "backlog", "longest wait", "backlog", "longest wait", "");
    }

    private void measure() throws IOException, InterruptedException, TimeoutException {
        long startMillis = nowMillis();
        for (int from = 0; from < SECONDS; from += SECONDS_PER_ROW) {
            boolean fails = from >= FAILS_FROM_SECOND && from < FAILS_UNTIL_SECOND;
            without.fleet.setFloodFails(fails);
            with.fleet.setFloodFails(fails);
            for (int key = SMALL_TENANTS; from == FLOOD_SECOND && key < KEYS; key++) {
                publish("big", key);
            }
            for (int i = from * MESSAGES_PER_SECOND; i < (from + SECONDS_PER_ROW) * MESSAGES_PER_SECOND; i++) {
                publish("small-" + i % SMALL_TENANTS, i % SMALL_TENANTS);
                TimeUnit.MILLISECONDS.sleep(startMillis + 1_000L * (i + 1) / MESSAGES_PER_SECOND - nowMillis());
            }
            Reading ofWithout = without.fleet.read();
            Reading ofWith = with.fleet.read();
            table.timelineRow(
                    (from + SECONDS_PER_ROW) + " s",
                    count(ofWithout.backlog()),
                    seconds(ofWithout.waitMillis()),
                    count(ofWith.backlog()),
                    seconds(ofWith.waitMillis()),
                    from == FLOOD_SECOND ? "flood" : fails ? "outage" : "");
        }
    }

    private void publish(String tenant, int key) throws IOException, InterruptedException, TimeoutException {
        for (Side side : List.of(without, with)) {
            side.fleet.publishing(key);
            side.workload.publish(tenant, key);
        }
    }

    private Finding conclude() {
        Reading ofWithout = without.fleet.read();
        Reading ofWith = with.fleet.read();
        int outOfOrderWithout = without.workload.takeKeysOutOfOrder();
        int outOfOrderWith = with.workload.takeKeysOutOfOrder();
        say.accept("  The longest wait is the age of the oldest unprocessed message of a small tenant.\n\n");
        table.resultRow("", "without", "with tenants");
        table.resultRow(
                "longest wait of a small tenant",
                seconds(ofWithout.longestWaitMillis()),
                seconds(ofWith.longestWaitMillis()));
        table.resultRow("failed attempts in the outage", count(ofWithout.failures()), count(ofWith.failures()));
        table.resultRow("keys out of order", count(outOfOrderWithout), count(outOfOrderWith));
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("without", json(ofWithout, outOfOrderWithout));
        json.put("with", json(ofWith, outOfOrderWith));
        return new Finding(
                outOfOrderWithout + outOfOrderWith == 0,
                "With x-tenant-header, small tenants waited at most %s; without it, %s."
                        .formatted(seconds(ofWith.longestWaitMillis()), seconds(ofWithout.longestWaitMillis())),
                Map.of("tenants", json));
    }

    private static Map<String, Object> json(Reading reading, int keysOutOfOrder) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("backlog", reading.backlog());
        json.put("longest_wait_ms", reading.longestWaitMillis());
        json.put("failed_attempts", reading.failures());
        json.put("keys_out_of_order", keysOutOfOrder);
        return json;
    }
}

package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.ThreadMXBean;
import io.jumpmq.amqp.Method;
import io.jumpmq.broker.runtime.TransferLimits;
import io.jumpmq.metrics.DiskCounters;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.simulation.SimulatedNetwork;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.store.SimulatedDisks;
import io.jumpmq.store.StoreSettings;
import io.jumpmq.value.FieldTable;
import io.netty.util.ResourceLeakDetector;
import java.io.IOException;
import java.io.Reader;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.Test;

/**
 * Compares what a message costs a cluster of three nodes with the recorded budgets. Only {@code .ci/run budgets} runs
 * this class, because its name does not end in "Test".
 *
 * <p>The machine's load cannot change the counts: the brokers run on this thread, in a fixed order and in simulated
 * time, and the JVM runs without escape analysis. The allocated bytes include the simulated network's, but not the
 * clients' or the simulated files'.
 */
class MessageBudgets {
    private static final Path FILE = Path.of("src/test/resources/budgets.properties");
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    private static final String BODY = "x".repeat(100);
    private static final int KEYS = 1_000;
    private static final int BATCH = 100;
    private static final int WARM_UP_MESSAGES = 5_000;
    private static final int MESSAGES = 20_000;
    private static final String BACKLOG_BODY = "x".repeat(1_000);
    private static final int BACKLOG = 60_000;
    private static final int BACKLOG_KEYS = 20_000;
    private static final int BACKLOG_CONSUMERS = 4;

    private static final int LARGE_BATCH = 1_000;
    private static final long SMALL_SEGMENT = 4 << 20;

    private enum Count {
        // The smallest object takes 16 bytes, so one more object per message exceeds the margin.
        ALLOCATED_BYTES(8),
        WRITTEN_BYTES(0.5),
        // One more call per batch adds 0.01.
        WRITES(0.005),
        FLUSHES(0.005),
        READS(0.005),
        READ_BYTES(50),
        // Unlike the written bytes, these include the zeros of new files.
        DISK_BYTES(20);

        /** How far the count per message may exceed its budget. */
        final double margin;

        Count(double margin) {
            this.margin = margin;
        }
    }

    @Test
    void messagesStayWithinTheirBudgets() throws IOException {
        assertThat(ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
                        .getVMOption("TieredStopAtLevel")
                        .getValue())
                .as("-XX:TieredStopAtLevel, which keeps escape analysis off; run '.ci/run budgets'")
                .isEqualTo("1");
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED); // It allocates for random buffers.
        Properties budgets = new Properties();
        try (Reader reader = Files.newBufferedReader(FILE)) {
            budgets.load(reader);
        }
        List<String> lines = new ArrayList<>();
        List<String> excesses = new ArrayList<>();
        Map<String, Map<Count, Double>> workloads = new LinkedHashMap<>();
        for (String type : List.of("classic", "quorum", "elastic")) {
            workloads.put(type, new Workload(type).measure());
        }
        for (String type : List.of("quorum", "elastic")) {
            workloads.put(type + "_backlog", new Workload(type).measureDrain());
        }
        workloads.put("quorum_flowing", new Workload("quorum", SMALL_SEGMENT).measureDisk(true));
        workloads.put("quorum_filling", new Workload("quorum", SMALL_SEGMENT).measureDisk(false));
        for (Map.Entry<String, Map<Count, Double>> workload : workloads.entrySet()) {
            workload.getValue().forEach((count, measured) -> {
                String name = workload.getKey() + "." + count.name().toLowerCase(Locale.ROOT);
                double budget = Double.parseDouble(budgets.getProperty(name, "0"));
                lines.add(name + " = " + measured);
                if (measured > budget + count.margin) {
                    excesses.add(String.format(
                            Locale.ROOT,
                            "%s grew by %.3f per message (%.1f %%), from %s to %s",
                            name,
                            measured - budget,
                            100 * (measured / budget - 1),
                            budget,
                            measured));
                }
            });
        }
        lines.forEach(System.out::println);
        if (Boolean.getBoolean("budgets.update")) {
            lines.add(
                    0,
                    "# Per message, on JDK " + Runtime.version().feature() + ". See docs/internals/contributing.md.");
            Files.write(FILE, lines);
        } else if (!excesses.isEmpty()) {
            throw new AssertionError(String.join("\n", excesses)
                    + "\nRemove the new cost. If it is intended, run 'BUDGETS_UPDATE=true .ci/run budgets' and commit"
                    + " broker-plugin/" + FILE);
        }
    }

    /** A publisher and a consumer on the queue's node. Each message is persistent, confirmed and then acknowledged. */
    private static final class Workload {
        private final ClusterOfBrokers cluster = new ClusterOfBrokers(
                new SplittableRandom(1), Flaw.none(), 1_000, Simulation.inOrder(1_700_000_000_000L));
        private final SimulatedClient publisher;
        private final SimulatedClient consumer;
        private long published;
        private long confirmed;
        private long delivered;
        private long allocatedBytes;

        Workload(String type) throws IOException {
            this(type, StoreSettings.DEFAULT.segmentBytes());
        }

        Workload(String type, long segmentBytes) throws IOException {
            cluster.network().faults(SimulatedNetwork.Faults.NONE);
            for (int i = 0; i < 3; i++) {
                ClusteredNode added = cluster.add(node -> node.limits(TransferLimits.DEFAULT, segmentBytes));
                cluster.await("the start of " + added.name(), 30_000, added::hasBegun);
            }
            cluster.run(5_000);
            publisher = connect(1);
            FieldTable arguments = FieldTable.of(Map.of("x-queue-type", type));
            publisher.send(1, new Method.QueueDeclare("jobs", false, true, false, false, false, arguments));
            publisher.send(1, new Method.QueueBind("jobs", "amq.topic", "jobs.#", false, FieldTable.EMPTY));
            publisher.send(1, new Method.ConfirmSelect(false));
            run(2_000);
            consumer = connect(2);
            consumer.send(1, new Method.BasicQos(0, BATCH, false));
            run(2_000);
            if (!type.equals("classic")) {
                assertThat(node().vhost().queue("jobs").replicas().inSync()).hasSize(3);
            }
        }

        private SimulatedNode node() {
            return cluster.nodes().get(0).broker();
        }

        private SimulatedClient connect(long id) {
            SimulatedNode node = node();
            SimulatedClient client = new SimulatedClient(node, id, node.loops().get(0), (channel, method, content) -> {
                if (method instanceof Method.BasicAck ack) {
                    confirmed = Math.max(confirmed, ack.deliveryTag());
                } else if (method instanceof Method.BasicDeliver) {
                    delivered++;
                }
            });
            client.send(1, new Method.ChannelOpen());
            return client;
        }

        /** Returns each count per message, after a warm-up that loads the classes and grows the buffers. */
        Map<Count, Double> measure() {
            consume("c", false);
            run(2_000);
            pass(WARM_UP_MESSAGES);
            Map<Count, Long> before = totals();
            pass(MESSAGES);
            return perMessage(
                    before,
                    MESSAGES,
                    EnumSet.of(Count.ALLOCATED_BYTES, Count.WRITTEN_BYTES, Count.WRITES, Count.FLUSHES));
        }

        /** Returns the reads per message of a backlog on disk, whose consumers need not acknowledge, and so are faster than the loads. */
        Map<Count, Double> measureDrain() {
            SplittableRandom random = new SplittableRandom(1);
            while (published < BACKLOG) {
                publishBatch(BATCH, () -> random.nextInt(BACKLOG_KEYS), BACKLOG_BODY);
            }
            Map<Count, Long> before = totals();
            for (int i = 0; i < BACKLOG_CONSUMERS; i++) {
                consume("c" + i, true);
            }
            for (int rounds = 0; delivered < BACKLOG; rounds++) {
                assertThat(rounds).as("rounds of the drain").isLessThan(BACKLOG);

                run(1);
                consumer.listen();
            }
            return perMessage(before, BACKLOG, EnumSet.of(Count.READS, Count.READ_BYTES));
        }

        /** Returns the bytes that the three disks receive for a message of 1 kB, in large batches and over several segments. */
        Map<Count, Double> measureDisk(boolean isConsumed) {
            if (isConsumed) {
                consumer.send(1, new Method.BasicQos(0, LARGE_BATCH, false));
                consume("c", false);
                run(2_000);
            }
            Map<Count, Long> before = Map.of();
            while (published < 2 * MESSAGES) {
                before = published == MESSAGES ? totals() : before;
                if (isConsumed) {
                    passBatch(LARGE_BATCH, BACKLOG_BODY);
                } else {
                    publishBatch(LARGE_BATCH, () -> published % KEYS, BACKLOG_BODY);
                }
            }
            return perMessage(before, MESSAGES, EnumSet.of(Count.DISK_BYTES));
        }

        private void consume(String tag, boolean noAck) {
            consumer.send(1, new Method.BasicConsume("jobs", tag, false, noAck, false, false, FieldTable.EMPTY));
        }

        private Map<Count, Double> perMessage(Map<Count, Long> before, int messages, Set<Count> wanted) {
            Map<Count, Long> after = totals();
            Map<Count, Double> counts = new EnumMap<>(Count.class);
            wanted.forEach(count ->
                    counts.put(count, Math.round(1e3 * (after.get(count) - before.get(count)) / messages) / 1e3));
            return counts;
        }

        private void pass(int messages) {
            for (int i = 0; i < messages; i += BATCH) {
                passBatch(BATCH, BODY);
            }
        }

        private void publishBatch(int batch, LongSupplier keys, String body) {
            for (int i = 0; i < batch; i++, published++) {
                publisher.publish(1, "amq.topic", "jobs." + keys.getAsLong(), SimulatedClient.PERSISTENT, body);
            }
            run(80);
            publisher.listen();
            assertThat(confirmed).as("confirmed messages").isEqualTo(published);
        }

        private void passBatch(int batch, String body) {
            publishBatch(batch, () -> published % KEYS, body);
            consumer.listen();
            assertThat(delivered).as("delivered messages").isEqualTo(published);
            for (long tag = delivered - batch + 1; tag <= delivered; tag++) {
                consumer.send(1, new Method.BasicAck(tag, false));
            }
            run(20);
        }

        private void run(long millis) {
            long before = allocatedSoFar();
            cluster.run(millis);
            allocatedBytes += allocatedSoFar() - before;
        }

        private static long allocatedSoFar() {
            return THREADS.getCurrentThreadAllocatedBytes() - SimulatedDisks.growthBytes();
        }

        private Map<Count, Long> totals() {
            return Map.of(
                    Count.ALLOCATED_BYTES,
                    allocatedBytes,
                    Count.WRITTEN_BYTES,
                    ofAllDisks(disk -> disk.writes().bytes()),
                    Count.WRITES,
                    ofAllDisks(disk -> disk.writes().count()),
                    Count.FLUSHES,
                    ofAllDisks(disk -> disk.flushes().count()),
                    Count.READS,
                    ofAllDisks(disk -> disk.reads().count()),
                    Count.READ_BYTES,
                    ofAllDisks(disk -> disk.reads().bytes()),
                    Count.DISK_BYTES,
                    cluster.nodes().stream()
                            .mapToLong(node -> node.disks().writtenBytes())
                            .sum());
        }

        private long ofAllDisks(ToLongFunction<DiskCounters> count) {
            return cluster.nodes().stream()
                    .map(node -> node.store().messages().figures().disk())
                    .mapToLong(count)
                    .sum();
        }
    }
}

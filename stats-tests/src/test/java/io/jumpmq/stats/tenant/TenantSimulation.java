package io.jumpmq.stats.tenant;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.EffectivePolicy;
import io.jumpmq.broker.catalog.QueueArguments;
import io.jumpmq.broker.catalog.TenantOverride;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.backlog.QueueOutput;
import io.jumpmq.broker.queue.backlog.UnusedReason;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.VolatileLog;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stats.ElasticFigures;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.stats.simulation.Timeline;
import io.jumpmq.value.FieldTable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * The production queue with its publishers and consumers. The first word of a key is its tenant. Two simulations with one
 * seed get the same messages at the same times.
 */
final class TenantSimulation {
    static final Map<String, Object> TENANTS = Map.of("x-tenant-word", 1);
    static final Predicate<String> SMALL = tenant -> tenant.startsWith("small");
    static final Predicate<String> ALL = tenant -> true;

    private static final int SMALL_TENANTS = 500;
    private static final int KEYS_OF_SMALL_TENANT = 10;
    private static final int MAX_SECONDS = 3_000;

    private static final class NoOutput implements QueueOutput {
        @Override
        public Route route(QueueEntry entry) {
            throw new AssertionError("no message dies here");
        }

        @Override
        public void unused(UnusedReason reason) {}
    }

    final TenantFleet fleet;
    final MessageQueue queue;
    final Timeline time;
    final TenantLedger ledger = new TenantLedger();
    final List<TenantWorker> workers = new ArrayList<>();

    private final long seed;
    private final FieldTable arguments;
    private final SplittableRandom arrivals;
    private final SplittableRandom floods;
    private final SplittableRandom durations;
    private final Map<String, Double> costs = new HashMap<>();
    private boolean isPublishing = true;

    /** @param further the queue's arguments apart from its type and {@code x-balance} */
    TenantSimulation(TenantFleet fleet, long seed, Map<String, Object> further) {
        this(fleet, seed, further, 0);
    }

    /** @param concurrency each consumer's {@code x-concurrency}; 0 for none */
    TenantSimulation(TenantFleet fleet, long seed, Map<String, Object> further, int concurrency) {
        this.fleet = fleet;
        this.seed = seed;
        this.arguments = FieldTable.of(further)
                .with("x-queue-type", "elastic")
                .with("x-balance", fleet.balance().text());
        this.arrivals = new SplittableRandom(seed);
        this.floods = arrivals.split();
        this.durations = arrivals.split();
        this.queue = new MessageQueue("q", settings(List.of()), new NoOutput(), VolatileLog.INSTANCE, 0);
        this.time = new Timeline(queue);
        for (int number = 0; number < fleet.consumers(); number++) {
            workers.add(new TenantWorker(this, number, concurrency));
            queue.join(workers.get(number).consumer, 0);
        }
        queue.tick(0);
    }

    private QueueSettings settings(List<TenantOverride> overrides) {
        boolean hasTenants = QueueArguments.asksForTenants(arguments);
        return QueueArguments.settings(
                new Change.QueueDeclared(
                        "/", "q", 1, true, false, Incarnation.UNKNOWN, null, arguments, true, hasTenants),
                EffectivePolicy.NONE,
                Map.of(),
                overrides,
                0);
    }

    /** Replaces all overrides. */
    TenantSimulation override(TenantOverride... overrides) {
        queue.update(settings(List.of(overrides)), time.millis());
        return this;
    }

    // Publishing.

    /** From now on, 500 small tenants with 10 keys each publish at random times, at this share of the capacity. */
    TenantSimulation withSmallTenants(double share) {
        time.after(arrivals.nextExponential() * 1_000 / (share * fleet.capacity()), () -> {
            if (isPublishing) {
                publish("small" + arrivals.nextInt(SMALL_TENANTS), arrivals.nextInt(KEYS_OF_SMALL_TENANT));
                withSmallTenants(share);
            }
        });
        return this;
    }

    /** Publishes a tenant's messages at once, on random keys. */
    TenantSimulation flood(String tenant, int messages, int keys) {
        for (int message = 0; message < messages; message++) {
            publish(tenant, floods.nextInt(keys));
        }
        return this;
    }

    String keyOf(String tenant, int number) {
        return tenant + "." + seed + "-" + number;
    }

    void publish(String tenant, int number) {
        String key = keyOf(tenant, number);
        byte[] body = ledger.published(tenant, key, time.now());
        Message message = new Message("", key.getBytes(UTF_8), BasicFormat.INSTANCE.header(new byte[2]), body);
        queue.publish(message, null, time.millis());
    }

    /** Makes a tenant's messages take this multiple of the usual time. */
    TenantSimulation withCost(String tenant, double cost) {
        costs.put(tenant, cost);
        return this;
    }

    double drawMillis(Delivery delivery) {
        double cost = costs.getOrDefault(ledger.tenantOf(delivery), 1.0);
        return fleet.workMillis() * fleet.work().draw(durations) * cost;
    }

    // Running.

    TenantSimulation runFor(double seconds) {
        time.runUntil(second() + seconds);
        return this;
    }

    /** Runs until a tenant has at most this many messages left, and returns the time. */
    double runUntilLeft(String tenant, int messages) {
        runUntil(() -> ledger.remaining(tenant) <= messages);
        return second();
    }

    private void runUntil(BooleanSupplier isDone) {
        while (!isDone.getAsBoolean()) {
            assertThat(second()).as("seconds with unacknowledged messages").isLessThan(MAX_SECONDS);
            runFor(fleet.workMillis() / 1_000);
        }
    }

    /** Stops the publishers, and checks that every message is acknowledged in the end. */
    TenantSimulation finish() {
        isPublishing = false;
        runUntil(ledger::isAllAcknowledged);
        assertThat(queue.ready() + queue.unacknowledged())
                .as("messages in the queue")
                .isZero();
        return this;
    }

    // Measurements.

    double second() {
        return time.now() / 1_000;
    }

    /** The share of the fleet's capacity that was in use in a period. */
    double utilisation(double fromSecond, double toSecond) {
        return ledger.busyHandlers(ALL, fromSecond, toSecond) / (fleet.capacity() * fleet.workMillis() / 1_000);
    }

    ElasticFigures figures() {
        return queue.statistics().snapshot(time.millis()).figures();
    }
}

package io.jumpmq.stats.incident;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.EffectivePolicy;
import io.jumpmq.broker.catalog.QueueArguments;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.backlog.ForwardOutput;
import io.jumpmq.broker.queue.backlog.QueueOutput;
import io.jumpmq.broker.queue.backlog.UnusedReason;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.VolatileLog;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.stats.simulation.Timeline;
import io.jumpmq.value.FieldTable;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * The production queue with its publisher and workers. The queue is declared with {@code x-queue-type=elastic}, a
 * dead-letter exchange and a consumer timeout. Two simulations with one seed get the same messages at the same times.
 */
final class IncidentSimulation {
    static final int TIMEOUT_SECONDS = 10;

    /** A supervisor starts a worker again this long after it has exited by itself. */
    static final int RESTART_SECONDS = 1;

    static final int HEALTHY_KEYS = 20_000;

    private final class DeadLetters implements QueueOutput, ForwardOutput.Target {
        @Override
        public Route route(QueueEntry entry) {
            ledger.deadLettered(entry.position());
            return new Route(entry.message(), List.of(this));
        }

        @Override
        public long id() {
            return 1;
        }

        @Override
        public void send(Message message, Answer answer) {
            time.after(1, () -> answer.answered(Result.DONE, time.millis()));
        }

        @Override
        public void unused(UnusedReason reason) {}
    }

    final Setup setup;
    final long seed;
    final MessageQueue queue;
    final Timeline time;
    final IncidentLedger ledger = new IncidentLedger();

    private final Handler handler;
    private final SplittableRandom arrivals;
    private final SplittableRandom durations;
    private final IncidentWorker[] workers;
    private final int[] acknowledgements;

    private int badKeys;
    private int attempts;
    private int exits;
    private int highestFailureCount;

    IncidentSimulation(Setup setup, long seed, Handler handler) {
        this(setup, seed, handler, Map.of());
    }

    /** @param arguments further arguments of the queue */
    IncidentSimulation(Setup setup, long seed, Handler handler, Map<String, Object> arguments) {
        this.setup = setup;
        this.seed = seed;
        this.handler = handler;
        this.arrivals = new SplittableRandom(seed);
        this.durations = arrivals.split();
        this.queue = new MessageQueue("q", settings(arguments), new DeadLetters(), VolatileLog.INSTANCE, 0);
        this.time = new Timeline(queue);
        this.workers = new IncidentWorker[setup.workers()];
        this.acknowledgements = new int[setup.workers()];
        for (int number = 0; number < workers.length; number++) {
            start(number);
        }
    }

    private static QueueSettings settings(Map<String, Object> further) {
        FieldTable arguments = FieldTable.of(further)
                .with("x-queue-type", "elastic")
                .with("x-dead-letter-exchange", "dead")
                .with("x-consumer-timeout", 1_000L * TIMEOUT_SECONDS);
        return QueueArguments.settings(
                new Change.QueueDeclared(
                        "/",
                        "q",
                        1,
                        true,
                        false,
                        Incarnation.UNKNOWN,
                        null,
                        arguments,
                        true,
                        QueueArguments.asksForTenants(arguments)),
                EffectivePolicy.NONE,
                Map.of());
    }

    // Publishing.

    /** Publishes messages of healthy keys at random times from now on, at this share of the fleet's capacity. */
    IncidentSimulation withLoad(double share, double untilSecond) {
        time.after(arrivals.nextExponential() * 1_000 / (share * setup.capacity()), () -> {
            if (second() < untilSecond) {
                publish(arrivals.nextInt(HEALTHY_KEYS), IncidentLedger.Kind.HEALTHY);
                withLoad(share, untilSecond);
            }
        });
        return this;
    }

    /** Publishes messages at once, for each of the first healthy keys in turn. */
    IncidentSimulation publishHealthy(int messages, int keys) {
        for (int message = 0; message < messages; message++) {
            publish(message % keys, IncidentLedger.Kind.HEALTHY);
        }
        return this;
    }

    /** Publishes a bad message and then a good one, for each of this many new keys. */
    IncidentSimulation publishBad(int keys) {
        for (int key = 0; key < keys; key++) {
            publish(HEALTHY_KEYS + badKeys, IncidentLedger.Kind.BAD);
            publish(HEALTHY_KEYS + badKeys++, IncidentLedger.Kind.BEHIND_BAD);
        }
        return this;
    }

    private void publish(int key, IncidentLedger.Kind kind) {
        ledger.published(key, kind, time.now());
        byte[] name = (seed + "-" + key).getBytes(UTF_8);
        queue.publish(
                new Message("", name, BasicFormat.INSTANCE.header(new byte[2]), new byte[0]), null, time.millis());
    }

    // The workers.

    private void start(int worker) {
        workers[worker] = new IncidentWorker(this, worker);
        workers[worker].start();
    }

    /** Stops a worker without letting it finish anything, and starts it again later. */
    IncidentSimulation restart(int worker, double afterSeconds) {
        workers[worker].exit();
        time.after(1_000 * afterSeconds, () -> start(worker));
        return this;
    }

    void exited(int worker) {
        exits++;
        time.after(1_000 * RESTART_SECONDS, () -> start(worker));
    }

    Handler.Outcome attempt(int worker, Delivery delivery) {
        attempts++;
        highestFailureCount = Math.max(highestFailureCount, delivery.deliveryCount());
        double usualMillis = setup.handlerMillis() * durations.nextDouble(0.5, 1.5);
        return handler.handle(new Handler.Attempt(worker, ledger.isBad(delivery.position()), second(), usualMillis));
    }

    void acknowledged(int worker, Delivery delivery) {
        acknowledgements[worker]++;
        ledger.acknowledged(delivery.position(), time.now());
    }

    // Running.

    /** Limits retry delays to 2 s from now on, so that bad messages reach the delivery limit without an idle hour. */
    IncidentSimulation shortenRetries() {
        queue.update(settings(Map.of("x-delayed-retry-max", 2_000L)), time.millis());
        return this;
    }

    IncidentSimulation runUntil(double second) {
        time.runUntil(second);
        return this;
    }

    /**
     * Runs until the queue is empty, which it must be by this time. Every good message must have been acknowledged, and
     * every bad one dead-lettered.
     */
    IncidentSimulation finishBy(double second) {
        while (ledger.remaining() > 0 && second() < second) {
            runUntil(second() + 1);
        }
        assertThat(ledger.deadGoodMessages())
                .as("good messages that were dead-lettered")
                .isZero();
        assertThat(ledger.remaining()).as("messages left at %.0f s", second).isZero();
        assertThat(ledger.deadBadMessages())
                .as("bad messages that were dead-lettered")
                .isEqualTo(badKeys);
        assertThat(queue.ready() + queue.unacknowledged())
                .as("messages in the queue")
                .isZero();
        return this;
    }

    // Measurements.

    double second() {
        return time.now() / 1_000;
    }

    /** The healthy keys' acknowledgements a second. */
    double throughput(double fromSecond, double toSecond) {
        return ledger.healthy.throughput(fromSecond, toSecond);
    }

    /** The healthy keys' p99 latency in seconds. */
    double p99(double fromSecond, double toSecond) {
        return ledger.healthy.percentile(99, fromSecond, toSecond);
    }

    int acknowledgements() {
        return Arrays.stream(acknowledgements).sum();
    }

    /** How many messages all workers but the first have acknowledged. */
    int acknowledgementsOfOthers() {
        return acknowledgements() - acknowledgements[0];
    }

    /** The most failures that the queue has counted for a message. */
    int highestFailureCount() {
        return highestFailureCount;
    }

    /** Whether the queue has counted a failure for a key, and has parked it for a retry. */
    boolean hasFailingKey() {
        return queue.keys().stuck(0, Integer.MAX_VALUE, time.millis()).oldestFirst().stream()
                .anyMatch(key -> key.nextAttemptInMillis() >= 0 && key.exemption() == null);
    }

    /** How often a handler has begun to process a message. */
    int attempts() {
        return attempts;
    }

    /** How often a worker has exited on an exception, or because the broker cancelled its consumer. */
    int exits() {
        return exits;
    }
}

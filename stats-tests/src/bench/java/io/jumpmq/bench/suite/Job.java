package io.jumpmq.bench.suite;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.jumpmq.bench.report.Figure;
import io.jumpmq.bench.report.HandOvers;
import io.jumpmq.bench.report.Ledger;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * One run of ordered work, with the same clients for every broker. It has three phases:
 *
 * <ol>
 *   <li>The lead-in is a second of undisturbed load.
 *   <li>The measured phase has the {@link Situation}. Its last second's messages are not timed, because they may be
 *       unfinished at its end without being late.
 *   <li>In the drain, nothing fails or takes time. What does not arrive then is lost.
 * </ol>
 */
final class Job implements AutoCloseable {
    static final int WORKERS = 12;

    private static final int PER_SECOND = 250;
    private static final long WORK_NANOS = MILLISECONDS.toNanos(20);
    private static final int SLOWDOWN = 10;
    private static final int KEYS = 1_000;
    private static final int TENANTS = 200;
    private static final int FAILING_KEY = 0;
    private static final long RESTART_NANOS = SECONDS.toNanos(2);
    private static final long SECOND = SECONDS.toNanos(1);

    /** Without a fixed rate, the most messages that are published and not finished. */
    private static final int WINDOW = 2_000;

    /** The worker that is slow, or crashes. */
    private static final int VICTIM = 0;

    private final Broker broker;
    private final Design.Plan plan;
    private final Situation situation;
    private final Publishers publishers;
    private final List<Worker> workers = new ArrayList<>();
    private final Ledger ledger = new Ledger();
    private final HandOvers handOvers = new HandOvers();
    private final Semaphore window = new Semaphore(WINDOW);

    /** For each key, the sum of the frequencies up to it. */
    private final double[] frequencies;

    /** Seeded, so that both brokers get the same keys in the same order. */
    private final Random random = new Random(1);

    private volatile Phase phase = Phase.LEAD_IN;

    /** The number of the message that fails, or -1. Its key's later messages would succeed, and so show a break of order. */
    private volatile int poison = -1;

    private enum Phase {
        LEAD_IN,
        MEASURED,
        DRAIN
    }

    Job(Broker broker, Design.Plan plan, Situation situation) throws IOException, TimeoutException {
        this.broker = broker;
        this.plan = plan;
        this.situation = situation;
        frequencies = IntStream.rangeClosed(1, KEYS)
                .mapToDouble(rank -> situation == Situation.SKEWED_KEYS ? 1.0 / rank : 1)
                .toArray();
        Arrays.parallelPrefix(frequencies, Double::sum);
        publishers = new Publishers(broker, plan.exchange());
    }

    Map<Figure, Double> run(int seconds) throws Exception {
        if (seconds < 2) {
            throw new IllegalArgumentException(
                    "the parts job and spread need a WARM_UP and a DURATION of at least 2 s");
        }
        for (int number = 0; number < WORKERS; number++) {
            workers.add(startWorker(number));
        }
        SECONDS.sleep(situation.idleSeconds());
        long start = System.nanoTime() + SECOND;
        long end = start + seconds * SECOND;
        publish(start - SECOND, start);

        phase = Phase.MEASURED;
        Stopwatch stopwatch = new Stopwatch(broker);
        int finishedBefore = ledger.finished();
        FutureTask<?> disturbance = new FutureTask<>(() -> {
            disturb(seconds);
            return null;
        });
        new Thread(disturbance, "disturbance").start();
        publish(start, end);
        int finished = ledger.finished() - finishedBefore;
        Map<Figure, Double> figures = new EnumMap<>(Figure.class);
        figures.put(Figure.RATE, stopwatch.perSecond(finished));
        figures.put(Figure.CPU, stopwatch.cpuMicrosEach(finished));

        phase = Phase.DRAIN;
        disturbance.get();
        publishers.awaitConfirms();
        // A retry's delay doubles, so the failing key's last one can be about as long as the run.
        long deadline = System.nanoTime() + (30 + 2L * seconds) * SECOND;
        while (ledger.unfinished() > 0 && System.nanoTime() < deadline) {
            Thread.sleep(20);
        }
        if (situation.hasFixedRate()) {
            figures.putAll(ledger.latencies(end));
        } else if (situation.hasBusyWorkers()) {
            figures.putAll(handOvers.figures(end));
        }
        figures.put(Figure.LOST, (double) ledger.unfinished());
        figures.put(Figure.OUT_OF_ORDER, (double) ledger.outOfOrder());
        return figures;
    }

    private void publish(long start, long end) throws IOException, InterruptedException {
        if (!situation.hasFixedRate()) {
            while (System.nanoTime() < end && window.tryAcquire(end - System.nanoTime(), NANOSECONDS)) {
                send(nextKey(), System.nanoTime(), false);
            }
            return;
        }
        for (long due = start; due < end; due += SECOND / PER_SECOND) {
            sleepUntil(due);
            // Each second begins with the key that may fail, so that it fails from the start and has messages to
            // overtake.
            send(
                    (due - start) % SECOND == 0 ? FAILING_KEY : nextKey(),
                    due,
                    phase == Phase.MEASURED && due < end - SECOND);
        }
        sleepUntil(end);
    }

    private int nextKey() {
        int found = Arrays.binarySearch(frequencies, random.nextDouble(frequencies[KEYS - 1]));
        return found < 0 ? -found - 1 : found;
    }

    private void send(int number, long due, boolean isTimed) throws IOException {
        String key = "key-" + number;
        boolean isFailing = situation == Situation.FAILING_KEY && phase == Phase.MEASURED && number == FAILING_KEY;
        int message = ledger.publish(key, due, isTimed && !isFailing);
        if (isFailing && poison < 0) {
            poison = message;
        }
        publishers.send("tenant-" + number % TENANTS, key, message);
    }

    /** Runs beside the measured phase. */
    private void disturb(int seconds) throws Exception {
        if (situation == Situation.CRASH) {
            sleepUntil(System.nanoTime() + seconds * SECOND / 5);
            workers.get(VICTIM).crash();
            sleepUntil(System.nanoTime() + RESTART_NANOS);
            workers.set(VICTIM, startWorker(VICTIM));
        } else if (situation == Situation.DEPLOYMENT) {
            long start = System.nanoTime();
            for (int number = 0; number < WORKERS; number++) {
                sleepUntil(start + seconds * SECOND / 2 * number / WORKERS);
                workers.get(number).close();
                workers.set(number, startWorker(number));
            }
        } else if (situation == Situation.FLOOD) {
            try (Publishers flood = new Publishers(broker, plan.exchange())) {
                for (int i = 0; i < PER_SECOND * seconds; i++) {
                    String key = "flood-" + i % KEYS;
                    flood.send("flood", key, ledger.publish(key, System.nanoTime(), false));
                }
                flood.awaitConfirms();
            }
        }
    }

    private Worker startWorker(int number) throws IOException, TimeoutException {
        return new Worker(broker.node(number % broker.size() + 1), plan, number, new Worker.Handler() {
            @Override
            public void receive(String queue, byte[] body) {
                if (situation.hasBusyWorkers()) {
                    handOvers.deliver(queue, this, ledger.due(Publishers.number(body)), System.nanoTime());
                }
            }

            @Override
            public void work() {
                if (situation != Situation.FULL_RATE && phase != Phase.DRAIN) {
                    boolean isSlow =
                            situation == Situation.SLOW_CONSUMER && phase == Phase.MEASURED && number == VICTIM;
                    sleepUntil(System.nanoTime() + WORK_NANOS * (isSlow ? SLOWDOWN : 1));
                }
            }

            @Override
            public boolean commit(String queue, byte[] body) {
                int message = Publishers.number(body);
                if (message == poison && phase == Phase.MEASURED) {
                    return false;
                }
                if (ledger.finish(message, System.nanoTime())) {
                    window.release();
                }
                if (situation.hasBusyWorkers()) {
                    handOvers.settle(queue, this, System.nanoTime());
                }
                return true;
            }

            @Override
            public void stop() {
                handOvers.stop(this);
            }
        });
    }

    private static void sleepUntil(long nanos) {
        for (long left = nanos - System.nanoTime(); left > 0; left = nanos - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }

    @Override
    public void close() throws IOException, TimeoutException {
        publishers.close();
        for (Worker worker : workers) {
            worker.close();
        }
    }
}

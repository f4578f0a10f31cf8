package io.jumpmq.bench.suite;

import io.jumpmq.bench.report.Figure;
import io.jumpmq.bench.report.Outcome;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Runs a sequence of timed steps, such as importing queues or reconnecting clients, on a newly started broker, and
 * records their measurements. A step that exceeds the time limit is recorded as such, and ends the trial. The earlier
 * measurements are kept.
 */
final class Trial {
    /** Compilation has ended once it takes less of a core than this for each node. Rarely run code keeps it just above zero. */
    private static final double COMPILING_CORES = 0.004;

    private static final Duration LONGEST_COMPILATION = Duration.ofMinutes(10);

    final Broker broker;
    private final Round round;
    private final Map<Figure, Double> figures = new EnumMap<>(Figure.class);
    private String title;

    /** The steps of a trial. */
    @FunctionalInterface
    interface Script {
        void run(Trial trial) throws Exception;
    }

    /** Work whose duration is measured. It ends, at the latest, when the broker is killed. */
    @FunctionalInterface
    interface Step {
        void run() throws Exception;
    }

    /** A step has exceeded the limit. */
    static final class Overrun extends Exception {
        private static final long serialVersionUID = 1L;
    }

    private Trial(Broker broker, Round round, String title) {
        this.broker = broker;
        this.round = round;
        this.title = title;
    }

    /**
     * Runs the script on a new broker of each product, once per repetition. Measurements are recorded under this title
     * until the script calls {@link #continueAs}.
     */
    static void compare(String title, Broker.Layout layout, Script script, Recorder recorder)
            throws InterruptedException {
        for (Round round : Round.all(recorder)) {
            for (Product product : round.inTurn(Settings.products())) {
                try (Broker broker = Broker.start(product, layout, "")) {
                    new Trial(broker, round, title).run(script);
                } catch (Exception e) {
                    round.fail(product.name(), title, e);
                }
            }
        }
    }

    private void run(Script script) throws InterruptedException {
        try {
            script.run(this);
            record("");
        } catch (Overrun e) {
            record("over the limit");
        } catch (Exception e) {
            record("before the failure");
            round.fail(broker.product.name(), title, e);
        }
    }

    private void record(String remark) {
        if (!figures.isEmpty()) {
            round.recorder().add(new Outcome(round.number(), broker.product.name(), title, figures), remark);
            figures.clear();
        }
    }

    /** Sets the title under which the following figures are recorded. */
    void continueAs(String nextTitle) {
        record("");
        title = nextTitle;
    }

    void put(Figure figure, double value) {
        figures.put(figure, value);
    }

    /** Records the step's duration in seconds. */
    void time(Figure figure, Step step) throws Overrun, ExecutionException, InterruptedException {
        FutureTask<Double> task = new FutureTask<>(() -> {
            long start = System.nanoTime();
            step.run();
            return (System.nanoTime() - start) / 1e9;
        });
        Thread thread = new Thread(task, "step");
        thread.setDaemon(true);
        thread.start();
        try {
            put(figure, task.get(Settings.stepLimit().toSeconds(), TimeUnit.SECONDS));
        } catch (TimeoutException e) {
            task.cancel(true);
            put(figure, Double.POSITIVE_INFINITY);
            throw new Overrun();
        }
    }

    /**
     * Leaves the broker idle. Records its CPU in the last third of that time, and its memory at the end. That third is repeated
     * while the JIT compilers still work. If they outlast {@link #LONGEST_COMPILATION}, no CPU is recorded.
     */
    void idle(Duration duration) throws IOException, InterruptedException {
        long measuredMillis = duration.toMillis() / 3;
        Thread.sleep(duration.toMillis() - measuredMillis);
        for (long waited = 0; waited <= LONGEST_COMPILATION.toMillis(); waited += measuredMillis) {
            double before = broker.cpuMicros();
            double compiledBefore = broker.compilerMicros();
            Thread.sleep(measuredMillis);
            double compilingCores = Math.abs(broker.compilerMicros() - compiledBefore) / 1e3 / measuredMillis;
            if (compilingCores < COMPILING_CORES * broker.size()) {
                put(Figure.IDLE_CPU, (broker.cpuMicros() - before) / 1e3 / measuredMillis);
                break;
            }
        }
        put(Figure.RESIDENT, broker.residentMegabytes());
    }
}

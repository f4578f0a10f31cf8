package io.jumpmq.stats.incident;

import static io.jumpmq.stats.incident.IncidentSimulation.RESTART_SECONDS;
import static io.jumpmq.stats.incident.IncidentSimulation.TIMEOUT_SECONDS;

import io.jumpmq.stats.incident.Handler.Outcome;
import io.jumpmq.stats.incident.Handler.Result;
import io.jumpmq.stats.simulation.Figures;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Incidents of single workers and messages. Each runs under steady traffic, beside a control run without the incident.
 * Spare capacity would hide what a departure costs, so those incidents also run with a backlog.
 */
enum WorkerIncident implements Incident {
    /** One worker crashes once. */
    CRASH {
        @Override
        public void run(Setup setup, long seed, Figures figures) {
            IncidentSimulation busy = withBacklog(setup, seed, 8).restart(0, setup.workers() == 1 ? 0 : 4);
            double others = Math.max(1, setup.workers() - 1) * setup.capacity() / setup.workers();
            figures.atLeast("use of the others", busy.finishBy(60).throughput(BUSY, BUSY + 4) / others, 0.9);

            IncidentSimulation run = steady(setup, seed, Handler.HEALTHY).restart(0, RESTART_SECONDS);
            compare(run, 0.9, setup.workers() == 1 ? RESTART_SECONDS + 0.5 : 0.2, figures);
            figures.atMost("counted failures", run.finishBy(60).highestFailureCount(), 0);
        }
    },

    /** One message hangs its handler for ever. */
    HANG {
        @Override
        public void run(Setup setup, long seed, Figures figures) {
            IncidentSimulation run = steady(setup, seed, HANGS).publishBad(1);
            if (setup.concurrency() > 1) {
                compare(run, 0.9, 0.2, figures);
            } else {
                // The message stops a whole worker twice. If that is the only one, it works for 8 of the 30 s.
                compare(run, setup.workers() == 1 ? 0.45 : 0.9, 2 * (TIMEOUT_SECONDS + RESTART_SECONDS), figures);
            }
            figures.atMost("cancelled workers", run.finishBy(100).exits(), setup.concurrency() > 1 ? 0 : 2);
        }
    },

    /** One message makes its worker raise an exception and close in order. */
    CRASH_LOOP {
        @Override
        public void run(Setup setup, long seed, Figures figures) {
            IncidentSimulation run = steady(setup, seed, RAISES).publishBad(1);
            while (!run.hasFailingKey() && run.second() < END) {
                run.runUntil(run.second() + 0.1);
            }
            figures.atMost("seconds until parked", run.second() - START, 10);
            figures.atMost("exits until parked", run.exits(), 4); // The fifth start must find it parked.
            compare(run, 0.9, setup.workers() == 1 ? 10 : 6, figures); // Each retry stops a worker.
            run.shortenRetries().finishBy(200);
        }
    },

    /** Every two seconds, the next worker is killed and replaced. */
    ROLLING_DEPLOYMENT {
        @Override
        public void run(Setup setup, long seed, Figures figures) {
            int seconds = 2 * setup.workers() + 3;
            IncidentSimulation busy =
                    roll(withBacklog(setup, seed, seconds + 4)).finishBy(100);
            double running = 1 - (double) RESTART_SECONDS / seconds;
            double use = busy.throughput(BUSY, BUSY + seconds) / (running * setup.capacity());
            if (setup.prefetchesWholeBacklog()) {
                figures.note("use", use); // The old workers hold the backlog, so that a new one has little to do.
            } else {
                figures.atLeast("use", use, 0.9);
            }

            IncidentSimulation run = roll(steady(setup, seed, Handler.HEALTHY));
            compare(run, 0.9, setup.workers() == 1 ? RESTART_SECONDS + 0.5 : 0.3, figures);
            checkFailures(busy, run.finishBy(60), figures);
        }

        private IncidentSimulation roll(IncidentSimulation run) {
            for (int worker = 0; worker < run.setup.workers(); worker++) {
                run.restart(worker, RESTART_SECONDS).runUntil(run.second() + 2);
            }
            return run;
        }
    },

    /** All workers stop for 5 s. They leave one after another, so that messages are present at many departures. */
    FLEET_STOP {
        @Override
        public void run(Setup setup, long seed, Figures figures) {
            IncidentSimulation busy = stop(withBacklog(setup, seed, 14)).finishBy(200);
            IncidentSimulation coldStart = stop(new IncidentSimulation(setup, seed, Handler.HEALTHY).runUntil(BUSY))
                    .publishHealthy((int) ((14 - BUSY) * setup.capacity()), IncidentSimulation.HEALTHY_KEYS)
                    .runUntil(BUSY + 15);
            double use = busy.throughput(BUSY + 5, BUSY + 15);
            figures.note("use", use / setup.capacity());
            figures.atLeast("against a cold start", use / coldStart.throughput(BUSY + 5, BUSY + 15), 0.9);

            IncidentSimulation run = stop(steady(setup, seed, Handler.HEALTHY));
            // Suspects wait for the stop, for the 5 s of trials, and up to 1 s until they are offered again. Without a
            // prefetch limit, the first worker that returns also takes much of the backlog.
            compare(run, 0.9, setup.prefetch() == 0 ? 20 : 5 + 5 + 1, figures);
            checkFailures(busy, run.finishBy(60), figures);
        }

        private IncidentSimulation stop(IncidentSimulation run) {
            for (int worker = 0; worker < run.setup.workers(); worker++) {
                run.restart(worker, 5).runUntil(run.second() + 0.01);
            }
            return run;
        }
    },

    /** A hundred keys get a message that always fails, all at once. */
    POISON_KEYS {
        @Override
        public void run(Setup setup, long seed, Figures figures) {
            IncidentSimulation run = steady(setup, seed, REFUSES).publishBad(100);
            compare(run, 0.9, 0.2, figures);
            run.shortenRetries().finishBy(200);
        }
    },

    /** A queue without other traffic gets one message that always fails, and another such queue one that hangs. */
    QUIET_QUEUE {
        @Override
        public void run(Setup setup, long seed, Figures figures) {
            IncidentSimulation failing = new IncidentSimulation(setup, seed, REFUSES).publishBad(1);
            figures.atMost("attempts", failing.finishBy(RETRIES_SECONDS).attempts() - 1, 20);
            IncidentSimulation hanging = new IncidentSimulation(setup, seed, HANGS).publishBad(1);
            figures.atMost("cancelled workers", hanging.finishBy(60).exits(), 2);
        }
    },

    /** One worker fails every message for 30 s. The others must take over its keys. */
    BROKEN_WORKER {
        @Override
        public boolean appliesTo(Setup setup) {
            return setup.workers() > 1;
        }

        @Override
        public void run(Setup setup, long seed, Figures figures) {
            Handler broken = attempt -> attempt.worker() == 0 && attempt.second() >= START && attempt.second() < END
                    ? attempt.failsAtOnce()
                    : attempt.succeeds();
            IncidentSimulation run = steady(setup, seed, broken).runUntil(END);
            Control control = control(setup, seed);
            figures.atLeast("the others", (double) run.acknowledgementsOfOthers() / control.ofOthers(), 0.9);
            compare(run, 0.9, 5, figures);
            run.finishBy(200);
        }
    };

    static final Handler HANGS =
            attempt -> attempt.isBad() ? new Outcome(Result.ACK, Double.POSITIVE_INFINITY) : attempt.succeeds();
    static final Handler RAISES =
            attempt -> attempt.isBad() ? new Outcome(Result.EXIT, attempt.usualMillis()) : attempt.succeeds();
    private static final Handler REFUSES = attempt -> attempt.isBad() ? attempt.failsAtOnce() : attempt.succeeds();

    /** The second at which the steady traffic ends. */
    private static final int END = START + 30;

    /** The second at which an incident begins in a queue with a backlog. */
    private static final int BUSY = 2;

    private record Control(double throughput, double p99, int ofOthers) {}

    private static final Map<List<Object>, Control> CONTROLS = new HashMap<>();

    private static IncidentSimulation steady(Setup setup, long seed, Handler handler) {
        return new IncidentSimulation(setup, seed, handler).withLoad(LOAD, END).runUntil(START);
    }

    private static IncidentSimulation withBacklog(Setup setup, long seed, int secondsOfWork) {
        return new IncidentSimulation(setup, seed, Handler.HEALTHY)
                .publishHealthy((int) (secondsOfWork * setup.capacity()), IncidentSimulation.HEALTHY_KEYS)
                .runUntil(BUSY);
    }

    private static Control control(Setup setup, long seed) {
        return CONTROLS.computeIfAbsent(List.of(setup, seed), unused -> {
            IncidentSimulation run = steady(setup, seed, Handler.HEALTHY).runUntil(END);
            return new Control(run.throughput(START, END), run.p99(START, END), run.acknowledgementsOfOthers());
        });
    }

    /** A worker that stops during a trial fails its suspect. That must not happen to a message twice. */
    private static void checkFailures(IncidentSimulation busy, IncidentSimulation steady, Figures figures) {
        figures.atMost("counted failures", Math.max(busy.highestFailureCount(), steady.highestFailureCount()), 1);
    }

    /** Checks the healthy keys' throughput as a share of the control run's, and how many seconds their p99 rises. */
    private static void compare(IncidentSimulation run, double minThroughput, double maxRise, Figures figures) {
        Control control = control(run.setup, run.seed);
        run.runUntil(END);
        figures.atLeast("throughput", run.throughput(START, END) / control.throughput(), minThroughput);
        figures.atMost("p99", run.p99(START, END), control.p99() + maxRise);
        figures.note("control's p99", control.p99());
    }
}

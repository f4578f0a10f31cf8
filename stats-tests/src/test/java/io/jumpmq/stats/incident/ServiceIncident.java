package io.jumpmq.stats.incident;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.stats.incident.Handler.Outcome;
import io.jumpmq.stats.incident.Handler.Result;
import io.jumpmq.stats.simulation.Figures;
import java.util.HashMap;
import java.util.Map;

/** Incidents of the service behind the workers. No message is bad, so none may be dead-lettered. */
enum ServiceIncident implements Incident {
    /** The service refuses all calls for longer than the retries last, while 1,500 messages of 500 keys wait. */
    LONG_OUTAGE {
        @Override
        public void run(Setup setup, long seed, Figures figures) {
            IncidentSimulation run = longOutage(setup, seed, Map.of());
            figures.atMost("attempts", run.attempts(), attemptsWithoutDetection(seed) / 10.0);
            figures.note("without detection", attemptsWithoutDetection(seed));
            run.finishBy(RETRIES_SECONDS + 15 + 1_500 / setup.capacity());
        }
    },

    /** The service refuses all calls for 38 s. */
    SHORT_OUTAGE {
        @Override
        public void run(Setup setup, long seed, Figures figures) {
            IncidentSimulation run = outage(setup, seed, 38, Handler.Attempt::failsAtOnce);
            int succeeded = run.acknowledgements();
            while (run.acknowledgements() == succeeded && run.second() < START + 60) {
                run.runUntil(run.second() + 0.01);
            }
            int attempts = run.attempts();
            run.runUntil(run.second() + 0.5);
            figures.atMost("attempts in the 0.5 s after the first success", run.attempts() - attempts, 30);
            checkRecovery(run, START + 38, figures);
        }
    },

    /** The service refuses all calls for three hours. */
    OUTAGE_OF_HOURS {
        @Override
        public boolean appliesTo(Setup setup) {
            return setup.handlers() == 1 && setup.workers() < 12;
        }

        @Override
        public void run(Setup setup, long seed, Figures figures) {
            int end = START + 3 * 3_600;
            Handler handler = failing(START, end, Handler.Attempt::failsAtOnce);
            IncidentSimulation run =
                    new IncidentSimulation(setup, seed, handler, FEW_BUCKETS).withLoad(LOAD, START + TRAFFIC_SECONDS);
            checkRecovery(run.runUntil(end), end, figures);
        }
    },

    /** For two minutes, each call fails after 5 s. */
    SLOW_FAILURES {
        @Override
        public void run(Setup setup, long seed, Figures figures) {
            checkOutage(
                    setup,
                    seed,
                    120,
                    attempt -> failsBy(attempt, Math.min(attempt.second() + 5, START + 120)),
                    figures);
        }
    },

    /** For two minutes, all calls hang, so that deliveries time out and workers are cancelled. */
    HANGING_CALLS {
        @Override
        public void run(Setup setup, long seed, Figures figures) {
            checkOutage(setup, seed, 120, attempt -> failsBy(attempt, START + 120), figures);
        }
    },

    /** The service works and fails in turns of 5 s. */
    FLAPPING {
        @Override
        public void run(Setup setup, long seed, Figures figures) {
            figures.atMost("p99", flap(setup, seed, 5, figures).p99(0, FLAPPING_SECONDS), 10);
        }
    },

    /** The service works and fails in turns of 1 s. A small queue sees no outage, and its retry delays keep growing. */
    FAST_FLAPPING {
        @Override
        public void run(Setup setup, long seed, Figures figures) {
            figures.note("p99", flap(setup, seed, 1, figures).p99(0, FLAPPING_SECONDS));
        }
    };

    /** The traffic of an outage ends after this time, so that a long one has a backlog that is cheap to simulate. */
    private static final int TRAFFIC_SECONDS = 38;

    private static final int FLAPPING_SECONDS = 45;

    /** The balancer visits every bucket about once a second, which is most of the cost of simulating hours. */
    private static final Map<String, Object> FEW_BUCKETS = Map.of("x-elastic-buckets", 256L);

    private static final Map<Long, Integer> ATTEMPTS_WITHOUT_DETECTION = new HashMap<>();

    private static IncidentSimulation longOutage(Setup setup, long seed, Map<String, Object> arguments) {
        return new IncidentSimulation(setup, seed, failing(0, RETRIES_SECONDS, Handler.Attempt::failsAtOnce), arguments)
                .publishHealthy(1_500, 500)
                .runUntil(RETRIES_SECONDS);
    }

    /** The retry delays decide this number, so one setup serves for all. */
    private static int attemptsWithoutDetection(long seed) {
        return ATTEMPTS_WITHOUT_DETECTION.computeIfAbsent(seed, unused -> {
            IncidentSimulation run = longOutage(new Setup(1, 1, 20), seed, Map.of("x-outage-detection", false));
            assertThat(run.ledger.deadGoodMessages())
                    .as("dead letters without detection")
                    .isEqualTo(500);
            return run.attempts();
        });
    }

    /** A handler that behaves like another one in a period, and otherwise succeeds. */
    static Handler failing(double fromSecond, double toSecond, Handler meanwhile) {
        return attempt -> attempt.second() >= fromSecond && attempt.second() < toSecond
                ? meanwhile.handle(attempt)
                : attempt.succeeds();
    }

    private static Outcome failsBy(Handler.Attempt attempt, double second) {
        return new Outcome(Result.NACK, 1_000 * (second - attempt.second()));
    }

    private static IncidentSimulation outage(Setup setup, long seed, int seconds, Handler meanwhile) {
        return new IncidentSimulation(setup, seed, failing(START, START + seconds, meanwhile))
                .withLoad(LOAD, START + TRAFFIC_SECONDS)
                .runUntil(START + seconds);
    }

    private static void checkOutage(Setup setup, long seed, int seconds, Handler meanwhile, Figures figures) {
        checkRecovery(outage(setup, seed, seconds, meanwhile), START + seconds, figures);
    }

    /** The full rate begins with the first two seconds in which the fleet works at 90 % of its capacity. */
    private static void checkRecovery(IncidentSimulation run, int returnSecond, Figures figures) {
        run.finishBy(returnSecond + 60);
        double second = returnSecond;
        while (second < run.second() && run.throughput(second, second + 2) < 0.9 * run.setup.capacity()) {
            second += 0.25;
        }
        figures.atMost("seconds until the full rate", second - returnSecond, 10);
        figures.note("seconds until empty", run.second() - returnSecond);
    }

    /** The traffic needs half of the capacity that the service leaves. The period ends after a turn in which it works. */
    private static IncidentSimulation flap(Setup setup, long seed, int turnSeconds, Figures figures) {
        Handler flapping =
                attempt -> (int) (attempt.second() / turnSeconds) % 2 == 1 ? attempt.failsAtOnce() : attempt.succeeds();
        IncidentSimulation run = new IncidentSimulation(setup, seed, failing(0, FLAPPING_SECONDS, flapping))
                .withLoad(LOAD / 2, FLAPPING_SECONDS)
                .runUntil(FLAPPING_SECONDS)
                .finishBy(200);
        double share = run.throughput(0, FLAPPING_SECONDS) * FLAPPING_SECONDS / run.acknowledgements();
        figures.atLeast("throughput", share, 0.9);
        figures.atMost("attempts for each message", (double) run.attempts() / run.acknowledgements(), 2.5);
        // The delays of 1, 2, 4, 8 and 16 s leave time for six failures, and outages must not add to them.
        figures.atMost("counted failures", run.highestFailureCount(), 6);
        return run;
    }
}

package io.jumpmq.bench.suite;

import io.jumpmq.bench.report.Figure;
import io.jumpmq.bench.report.Outcome;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;

/** One repetition of a workload, numbered from 1. */
record Round(int number, Recorder recorder) {
    private static final int LIMIT_MINUTES = 5;

    static List<Round> all(Recorder recorder) {
        return IntStream.rangeClosed(1, Settings.rounds())
                .mapToObj(number -> new Round(number, recorder))
                .toList();
    }

    /** The brokers or sizes to measure, in this round's order: even rounds reverse it. */
    <T> List<T> inTurn(List<T> subjects) {
        List<T> order = new ArrayList<>(subjects);
        if (number % 2 == 0) {
            Collections.reverse(order);
        }
        return order;
    }

    /** Records the figures of a measurement, or that it failed or hung. Returns whether it succeeded. */
    boolean measure(String subject, String workload, Callable<Map<Figure, Double>> measurement)
            throws InterruptedException {
        long start = System.nanoTime();
        FutureTask<Outcome> task = new FutureTask<>(() -> new Outcome(number, subject, workload, measurement.call()));
        Thread thread = new Thread(task, "workload");
        thread.setDaemon(true);
        thread.start();
        try {
            Outcome outcome = task.get(LIMIT_MINUTES, TimeUnit.MINUTES);
            recorder.add(outcome, String.format("%.1f s", (System.nanoTime() - start) / 1e9));
            return !outcome.failed();
        } catch (ExecutionException | TimeoutException e) {
            task.cancel(true);
            fail(subject, workload, e);
            return false;
        }
    }

    void fail(String subject, String workload, Exception failure) throws InterruptedException {
        // Ctrl-C also stops the clients and brokers. Wait, so that the recorder is closed by then and does not record
        // their exit as a failure.
        Thread.sleep(500);
        Throwable cause = failure.getCause() == null ? failure : failure.getCause();
        recorder.add(
                new Outcome(number, subject, workload, Map.of()),
                cause + (cause.getCause() == null ? "" : ": " + cause.getCause()));
    }
}

package io.jumpmq.cli.common;

import java.util.function.BooleanSupplier;

/** The clock of a command that asks the broker repeatedly until a condition holds. The timeout begins at its creation. */
public final class Polling {
    /** The timeout of a wait that only its condition or the user ends. */
    public static final double NO_TIMEOUT = Double.POSITIVE_INFINITY;

    /** Without a terminal, the progress is printed at most this often. */
    private static final double LOG_SECONDS = 10;

    private final long intervalMillis;
    private final double timeoutSeconds;
    private final long startNanos = System.nanoTime();
    private double loggedAtSeconds;

    public Polling(long intervalMillis, double timeoutSeconds) {
        this.intervalMillis = intervalMillis;
        this.timeoutSeconds = timeoutSeconds;
    }

    /** Tests a condition at least once, and then at each interval. Returns false if it does not hold by the timeout. */
    public boolean until(BooleanSupplier condition) throws InterruptedException {
        while (!condition.getAsBoolean()) {
            if (hasTimedOut()) {
                return false;
            }
            pause();
        }
        return true;
    }

    /** Sleeps for one interval. */
    public void pause() throws InterruptedException {
        Thread.sleep(intervalMillis);
    }

    public boolean hasTimedOut() {
        return elapsedSeconds() >= timeoutSeconds;
    }

    public double elapsedSeconds() {
        return (System.nanoTime() - startNanos) / 1e9;
    }

    /** Shows the progress on a terminal. Elsewhere, it prints an occasional line that begins with the prefix. */
    public void report(Console console, String prefix, String progress) {
        if (console.progress()) {
            console.showProgress(progress);
        } else if (elapsedSeconds() - loggedAtSeconds >= LOG_SECONDS) {
            loggedAtSeconds = elapsedSeconds();
            console.err().println(prefix + progress);
        }
    }
}

package io.jumpmq.app.startup;

import io.jumpmq.watch.GuardedTimer;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import org.slf4j.MarkerFactory;

/** Logs the progress of a slow start, so that an operator sees that it continues, or what it waits for. */
public final class StartReport implements AutoCloseable {
    /** Marks the progress lines, so that a configuration check does not take them for warnings. */
    public static final Marker PROGRESS = MarkerFactory.getMarker("progress");

    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");
    private static final long FIRST_MILLIS = 2_000;
    private static final long EVERY_MILLIS = 5_000;

    private final long startedNanos = System.nanoTime();
    private final Consumer<String> output;
    private final GuardedTimer timer = new GuardedTimer("jumpmq-start-report");
    private volatile Supplier<String> stage = () -> "initializing";

    public StartReport() {
        this(StartReport::log, FIRST_MILLIS, EVERY_MILLIS);
    }

    public StartReport(Consumer<String> output, long firstMillis, long everyMillis) {
        this.output = output;
        timer.repeat(this::tell, firstMillis, everyMillis);
    }

    public static void log(String line) {
        LOG.warn(PROGRESS, line);
    }

    /** Sets the current step of the start. */
    public void at(String what) {
        stage = () -> what;
    }

    /**
     * As {@link #at(String)}, for a step that reports its progress. Another thread calls the supplier for each log
     * line.
     */
    public void at(Supplier<String> what) {
        stage = what;
    }

    private void tell() {
        long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startedNanos);
        output.accept("Still starting after " + seconds + " s: " + stage.get());
    }

    @Override
    public void close() {
        timer.close();
    }
}

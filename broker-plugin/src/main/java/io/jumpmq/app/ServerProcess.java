package io.jumpmq.app;

import io.jumpmq.app.logging.LogSettings;
import io.jumpmq.app.watchdog.BackgroundLog;
import io.jumpmq.app.watchdog.Watchdog;
import io.jumpmq.cli.common.InertWriter;
import io.jumpmq.watch.DaemonThreads;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Stops the process cleanly on a signal, even while the server is starting, and sets its exit code. */
final class ServerProcess {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");

    /**
     * How long a stop request waits for a startup in progress to end. After that, the process halts; confirmed messages
     * survive, as after a crash.
     */
    private static final long START_SECONDS = 5;

    /** The exit code of a node that hangs. */
    private static final int HUNG = 5;

    private static final long LAST_LINE_MILLIS = 1_000;

    private final CompletableFuture<JumpMq> start = new CompletableFuture<>();
    private final CompletableFuture<Void> stop = new CompletableFuture<>();
    private final CompletableFuture<Integer> end = new CompletableFuture<>();
    private final Thread onSignal = new Thread(this::stop, "jumpmq-stop");

    ServerProcess() {
        Runtime.getRuntime().addShutdownHook(onSignal);
        HangupSignal.handle(this::reload);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // A failed reload logs its own error.
    private void reload() {
        LOG.info("Received SIGHUP: reloading TLS certificates, if any are configured");
        start.thenAccept(JumpMq::reloadCertificates);
    }

    /** Completes when a stop is requested, so that a start can stop waiting. */
    CompletableFuture<Void> stopped() {
        return stop;
    }

    /** Records that the server has started, waits until it has stopped, and returns the exit code. */
    int serve(JumpMq server) {
        start.complete(server);
        return end.join();
    }

    /** Records that the server has stopped by itself, with this exit code. */
    void end(int code) {
        end.complete(code);
    }

    /**
     * Records that the start has failed. The process then exits like any other command, unless a signal is already
     * stopping it.
     */
    void giveUp() {
        start.cancel(false);
        LogSettings.finish();
        if (!stop.isDone()) {
            Runtime.getRuntime().removeShutdownHook(onSignal);
        }
    }

    /** Ends the process at once, so that a supervisor can restart it. */
    static void haltHung(String reason) {
        try {
            BackgroundLog.writeLast(() -> LOG.error(
                    "Exiting with code {}: {}. Confirmed messages are on disk, so start the node again", HUNG, reason));
            LogSettings.flush();
            printLast("jumpmq: exiting with code " + HUNG + ": " + InertWriter.escape(reason));
        } finally {
            Runtime.getRuntime().halt(HUNG);
        }
    }

    /** Prints a line past the log, which may be turned off or wait for a disk. Standard error can block too. */
    @SuppressWarnings("SystemOut")
    private static void printLast(String line) {
        Thread printer = DaemonThreads.named("jumpmq-exit").newThread(() -> System.err.println(line));
        printer.start();
        try {
            printer.join(LAST_LINE_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Ends the process without a shutdown, once the last log lines are out. */
    static void halt(int code) {
        try {
            LogSettings.flush();
        } finally {
            Runtime.getRuntime().halt(code);
        }
    }

    private void stop() {
        // The watchdog limits only the broker's own steps, and not the waits for a lock or for the log before them.
        CompletableFuture.delayedExecutor(Watchdog.STOP_LIMIT.toSeconds(), TimeUnit.SECONDS, Runnable::run)
                .execute(() -> haltHung("the shutdown has taken " + Watchdog.STOP_LIMIT.toSeconds() + " s"));
        stop.complete(null);
        try {
            start.get(START_SECONDS, TimeUnit.SECONDS).close();
        } catch (CancellationException | ExecutionException | TimeoutException e) {
            // The start failed or is unfinished, so there is no broker to close.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        end.complete(0);
        try {
            LogSettings.finish();
        } finally {
            Runtime.getRuntime().halt(end.join()); // Otherwise the signal would determine the exit code.
        }
    }
}

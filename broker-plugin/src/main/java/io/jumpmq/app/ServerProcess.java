package io.jumpmq.app;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Has the process end in order when it is told to, also while the server still starts, and with the code that it is to have. */
final class ServerProcess {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");

    /** A start that takes longer to end is cut off: what was confirmed is safe, as after a crash. */
    private static final long START_SECONDS = 5;

    private final CompletableFuture<JumpMq> start = new CompletableFuture<>();
    private final CompletableFuture<Void> stop = new CompletableFuture<>();
    private final CompletableFuture<Integer> end = new CompletableFuture<>();
    private final Thread onSignal = new Thread(this::stop, "jumpmq-stop");

    ServerProcess() {
        Runtime.getRuntime().addShutdownHook(onSignal);
        HangupSignal.handle(this::reload);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // A reload logs its failures.
    private void reload() {
        LOG.info("Received SIGHUP: reloading TLS certificates, if any are configured");
        start.thenAccept(JumpMq::reloadCertificates);
    }

    /** Completed when there is no use in waiting for a start any more. */
    CompletableFuture<Void> stopped() {
        return stop;
    }

    /** It has started. Returns when it has ended, with the exit code. */
    int serve(JumpMq server) {
        start.complete(server);
        return end.join();
    }

    /** It has ended by itself. */
    void end(int code) {
        end.complete(code);
    }

    /** It has not started: the process ends as that of any command, unless it was told to stop. */
    void giveUp() {
        start.cancel(false);
        if (!stop.isDone()) {
            Runtime.getRuntime().removeShutdownHook(onSignal);
        }
    }

    private void stop() {
        stop.complete(null);
        try {
            start.get(START_SECONDS, TimeUnit.SECONDS).close();
        } catch (CancellationException | ExecutionException | TimeoutException e) {
            // There is nothing to close.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        end.complete(0);
        Runtime.getRuntime().halt(end.join()); // Else a signal's number would be the code.
    }
}

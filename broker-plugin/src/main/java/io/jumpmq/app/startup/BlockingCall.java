package io.jumpmq.app.startup;

import io.jumpmq.broker.loop.Loop;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** Lets the thread that starts or stops a node wait for work on an event loop. */
public final class BlockingCall {

    private BlockingCall() {}

    /** Runs the action on the loop, waits for it, and rethrows its exception. */
    public static void onLoop(Loop loop, Runnable action) {
        CompletableFuture<@Nullable Void> done = new CompletableFuture<>();
        loop.submit(
                (Runnable task) -> {
                    try {
                        task.run();
                        done.complete(null);
                    } catch (RuntimeException | Error e) {
                        done.completeExceptionally(e);
                    }
                },
                action);
        try {
            done.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }
}

package io.jumpmq.store.writer;

import io.jumpmq.store.disk.StoreFailure;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Creates the threads of a store. */
public final class StoreThread {
    private StoreThread() {}

    public static Thread of(Runnable task, String what) {
        Thread thread = new Thread(task, "jumpmq-store-" + what);
        thread.setDaemon(true);
        return thread;
    }

    /**
     * Creates an executor that runs one task at a time. An uncaught exception fails the store, because a queue that
     * waits for that task would otherwise wait for ever.
     */
    public static ExecutorService executor(String what, StoreFailure failure) {
        return Executors.newSingleThreadExecutor(task -> {
            Thread worker = of(task, what);
            worker.setUncaughtExceptionHandler((died, cause) -> failure.fail(cause));
            return worker;
        });
    }
}

package io.jumpmq.store.disk;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Records that a store has failed, which is permanent. Thread-safe. */
public final class StoreFailure {
    private final AtomicReference<@Nullable Throwable> cause = new AtomicReference<>();
    private final Consumer<Throwable> onFailure;

    public StoreFailure(Consumer<Throwable> onFailure) {
        this.onFailure = onFailure;
    }

    /** What an operator should do about a failure with this cause. */
    public static String advice(Throwable cause) {
        if (cause instanceof OutOfMemoryError) {
            return "Restart the node with more memory (-Xmx in JUMPMQ_JAVA_OPTS, or -XX:MaxDirectMemorySize if you have set it)";
        } else if (cause instanceof IOException || cause instanceof UncheckedIOException) {
            return "Check the disk, restore any missing files and restart the node";
        }
        return "Restart the node, and please report this bug";
    }

    public boolean isThere() {
        return cause.get() != null;
    }

    /** Throws if the store has failed. */
    public void check() throws IOException {
        Throwable failed = cause.get();
        if (failed != null) {
            throw new IOException(failed.getMessage(), failed);
        }
    }

    /** Marks the store as failed. Only the first failure is reported. */
    public void fail(Throwable what) {
        if (cause.compareAndSet(null, what)) {
            onFailure.accept(what);
        }
    }
}

package io.jumpmq.store.disk;

import java.io.IOException;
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

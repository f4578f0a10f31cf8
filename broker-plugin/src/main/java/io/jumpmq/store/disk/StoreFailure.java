package io.jumpmq.store.disk;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Whether a store has failed, which it does once and for good. Any thread. */
public final class StoreFailure {
    private final AtomicReference<@Nullable Throwable> cause = new AtomicReference<>();
    private final Consumer<Throwable> onFailure;

    public StoreFailure(Consumer<Throwable> onFailure) {
        this.onFailure = onFailure;
    }

    public boolean isThere() {
        return cause.get() != null;
    }

    /** Throws if it has failed. */
    public void check() throws IOException {
        Throwable failed = cause.get();
        if (failed != null) {
            throw new IOException(failed.getMessage(), failed);
        }
    }

    /** It has failed; what comes after the first is not told. */
    public void fail(Throwable what) {
        if (cause.compareAndSet(null, what)) {
            onFailure.accept(what);
        }
    }
}

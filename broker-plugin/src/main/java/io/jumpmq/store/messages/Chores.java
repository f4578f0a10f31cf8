package io.jumpmq.store.messages;

import io.jumpmq.store.disk.FlushFailedException;
import io.jumpmq.store.disk.StoreFailure;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the store's background file operations. A failed flush stops the store, and other I/O errors are only logged. */
public final class Chores {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.store");

    /** A background file operation. */
    public interface Chore {
        void run() throws IOException;
    }

    private final Executor thread;
    private final StoreFailure failure;

    /** The chores that must run in order. Only the {@link #thread} uses this queue. */
    private final ArrayDeque<Chore> inOrder = new ArrayDeque<>();

    private boolean orderIsStuck;

    Chores(Executor thread, StoreFailure failure) {
        this.thread = thread;
        this.failure = failure;
    }

    /** Runs a chore once. */
    public void run(Chore chore) {
        thread.execute(() -> {
            try {
                chore.run();
            } catch (FlushFailedException e) {
                failure.fail(e);
            } catch (IOException e) {
                LOG.warn("A background operation on a store file failed: {}", e.getMessage());
            }
        });
    }

    /** Runs a chore after all chores that were passed to this method earlier. A failed chore is retried. */
    public void runInOrder(Chore chore) {
        thread.execute(() -> {
            inOrder.add(chore);
            runInOrder();
        });
    }

    /** Tries the ordered chores again. */
    void retry() {
        thread.execute(this::runInOrder);
    }

    private void runInOrder() {
        try {
            for (Chore first = inOrder.peek(); first != null; first = inOrder.peek()) {
                first.run();
                inOrder.remove();
            }
            orderIsStuck = false;
        } catch (FlushFailedException e) {
            failure.fail(e);
        } catch (IOException e) {
            if (!orderIsStuck) {
                LOG.warn("Cannot reclaim disk space; will retry: {}", e.getMessage());
            }
            orderIsStuck = true;
        }
    }
}

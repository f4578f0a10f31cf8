package io.jumpmq.management.http;

import io.jumpmq.security.Principal;
import io.jumpmq.security.User;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs API requests on a few threads, which it shares fairly among users. A free thread serves the user who has the
 * fewest requests running; users with equally few take turns. A user who is not an administrator gets at most half of
 * the threads, and half of the places for waiting requests. Thread-safe.
 */
public final class RequestScheduler {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.management");

    private record Owner(String name, boolean isLimited) {}

    /** The running and waiting requests of one user, or of the node itself. */
    private static final class Requests {
        final Queue<Runnable> waiting = new ArrayDeque<>();
        int running;
    }

    private record Started(Owner owner, Requests requests, Runnable task) {}

    private final ExecutorService pool;
    private final int threads;
    private final int maxWaiting;

    /** The requests of each user who has any, and of the node itself. The most recently served entry is last. */
    private final Map<Owner, Requests> owners = new LinkedHashMap<>();

    private int running;
    private int waiting;

    public RequestScheduler(String name, int threads, int maxWaiting) {
        this.pool = HttpThreads.pool(name, threads, threads);
        this.threads = threads;
        this.maxWaiting = maxWaiting;
    }

    /**
     * An executor for a user's requests, or for the node's own work if the user is null. It rejects a task if too many
     * wait.
     */
    public Executor executor(@Nullable Principal user) {
        Owner owner = user == null
                ? new Owner("", false)
                : new Owner(user.name(), !user.tags().contains(User.ADMINISTRATOR));
        return task -> submit(owner, task);
    }

    private synchronized void submit(Owner owner, Runnable task) {
        Requests present = owners.get(owner);
        if (waiting >= maxWaiting || (present != null && present.waiting.size() >= share(owner, maxWaiting))) {
            throw new RejectedExecutionException("too many requests wait");
        }
        owners.computeIfAbsent(owner, unused -> new Requests()).waiting.add(task);
        waiting++;
        Started first = startNext();
        if (first != null) {
            pool.execute(() -> work(first));
        }
    }

    private static int share(Owner owner, int all) {
        return owner.isLimited ? all / 2 : all;
    }

    private @Nullable Started startNext() {
        Map.Entry<Owner, Requests> next = owners.entrySet().stream()
                .filter(entry -> !entry.getValue().waiting.isEmpty()
                        && entry.getValue().running < share(entry.getKey(), threads))
                .min(Comparator.comparingInt(entry -> entry.getValue().running))
                .orElse(null);
        if (next == null || running == threads) {
            return null;
        }
        Started started = new Started(
                next.getKey(), next.getValue(), next.getValue().waiting.remove());
        owners.remove(started.owner);
        owners.put(started.owner, started.requests);
        started.requests.running++;
        running++;
        waiting--;
        return started;
    }

    private void work(Started first) {
        for (Started started = first; started != null; started = finish(started)) {
            try {
                started.task.run();
            } catch (RuntimeException | Error e) {
                LOG.error("A request failed", e);
            }
        }
    }

    /**
     * Records that a request has finished, and returns the thread's next request; null if there is none, or the server
     * is stopping.
     */
    private synchronized @Nullable Started finish(Started done) {
        running--;
        if (--done.requests.running == 0 && done.requests.waiting.isEmpty()) {
            owners.remove(done.owner);
        }
        return Thread.currentThread().isInterrupted() ? null : startNext();
    }

    /** Stops the threads, as {@link HttpThreads#stop} does. */
    public void stop() {
        HttpThreads.stop(pool);
    }
}

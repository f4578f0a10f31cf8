package io.jumpmq.bench.suite;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;

/** Imitates a small page cache for one node: it evicts the node's files whenever the node has read 64 MB from the device. */
final class SmallPageCache {
    private static final long BYTES = 64 << 20;
    private static final long CHECK_MILLIS = 20;

    /** GNU dd asks the kernel to drop a file's cached pages. The broker may delete a file meanwhile. */
    private static final String EVICT =
            "find \"$1\" -type f -size +256k -exec dd if={} iflag=nocache count=0 status=none ';' || true";

    private SmallPageCache() {}

    /** Runs some work on the node, which begins with nothing in the cache. */
    static <T> T run(Node node, Callable<T> work) throws Exception {
        Commands.run(List.of("sync", "--file-system", node.data().toString())); // Only clean pages can be dropped.
        long evictedAt = evict(node);
        FutureTask<T> task = new FutureTask<>(work);
        Thread thread = new Thread(task, "drain");
        thread.setDaemon(true);
        for (thread.start(); thread.isAlive(); thread.join(CHECK_MILLIS)) {
            evictedAt = node.deviceBytes() - evictedAt > BYTES ? evict(node) : evictedAt;
        }
        return task.get();
    }

    private static long evict(Node node) throws IOException {
        long read = node.deviceBytes();
        Commands.run(List.of("sh", "-c", EVICT, "sh", node.data().toString()));
        return read;
    }
}

package io.jumpmq.broker.queue.backlog;

import io.jumpmq.broker.message.SharedBody;
import io.jumpmq.broker.queue.log.QueueEntry;
import java.util.IdentityHashMap;
import org.jspecify.annotations.Nullable;

/** The {@linkplain SharedBody shared bodies} that one queue holds for one use. It ignores all other messages. */
public final class SharedBodies {
    private final SharedBody.Use use;
    private final SharedBody.Account account;

    /** The number of the queue's entries that have each body. Null while there are none. */
    private @Nullable IdentityHashMap<SharedBody, Integer> entries;

    private long bytes;

    public SharedBodies(SharedBody.Use use, SharedBody.Account account) {
        this.use = use;
        this.account = account;
    }

    /** The part of the queue's footprint that these bodies make up. The node counts it elsewhere. */
    public long bytes() {
        return bytes;
    }

    public void add(QueueEntry entry) {
        SharedBody body = entry.message().sharedBody();
        if (body == null) {
            return;
        } else if (entries == null) {
            entries = new IdentityHashMap<>(2);
        }
        bytes += body.bytes();
        if (entries.merge(body, 1, Integer::sum) == 1) {
            body.hold(use, account);
        }
    }

    /** Removes an entry that was added. Its body must not have changed since. */
    public void remove(QueueEntry entry) {
        SharedBody body = entry.message().sharedBody();
        if (body == null || entries == null) {
            return;
        }
        bytes -= body.bytes();
        if (entries.computeIfPresent(body, (unused, count) -> count == 1 ? null : count - 1) == null) {
            entries = entries.isEmpty() ? null : entries;
            body.release(use, account);
        }
    }

    public void clear() {
        if (entries != null) {
            entries.keySet().forEach(body -> body.release(use, account));
        }
        entries = null;
        bytes = 0;
    }
}

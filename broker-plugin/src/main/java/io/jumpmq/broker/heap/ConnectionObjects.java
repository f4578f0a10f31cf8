package io.jumpmq.broker.heap;

import io.jumpmq.value.ReplyCode;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Counts one connection, with its channels, consumers and links, and asks the {@link HeapGuard} for more. Not thread-safe. */
public final class ConnectionObjects {
    private final HeapGuard guard;
    private final UserObjects user;
    private final SpareConnections.@Nullable Login administrator;
    private final Map<ObjectKind, Integer> counts = new EnumMap<>(ObjectKind.class);
    private long typicalBytes;
    private boolean isClosed;

    ConnectionObjects(HeapGuard guard, UserObjects user, SpareConnections.@Nullable Login administrator) {
        this.guard = guard;
        this.user = user;
        this.administrator = administrator;
        counts.put(ObjectKind.CONNECTION, 1);
    }

    /**
     * Checks that the heap has room for one more object.
     *
     * @throws HeapFullException with this code, if it has not
     */
    public void requireRoom(ObjectKind kind, ReplyCode refusal) {
        guard.requireRoom(kind, refusal, this);
    }

    UserObjects user() {
        return user;
    }

    /** Null if the user is no administrator. */
    SpareConnections.@Nullable Login administrator() {
        return administrator;
    }

    /** What its channels, consumers and links would take at their typical sizes. */
    long typicalBytes() {
        return typicalBytes;
    }

    /** Counts new objects, or ended ones if the number is negative. It has no effect after {@link #close}. */
    public void add(ObjectKind kind, int more) {
        if (!isClosed && more != 0) {
            counts.merge(kind, more, Integer::sum);
            typicalBytes += more * kind.typicalBytes();
            user.add(kind, more);
            if (more > 0) {
                guard.created(more * kind.typicalBytes(), 0);
            }
        }
    }

    /** Stops counting the connection and all that it still has. */
    public void close() {
        if (!isClosed) {
            for (ObjectKind kind : ObjectKind.values()) {
                add(kind, -counts.getOrDefault(kind, 0));
            }
            isClosed = true;
            guard.closed(this);
        }
    }
}

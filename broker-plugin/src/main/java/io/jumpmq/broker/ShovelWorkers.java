package io.jumpmq.broker;

import io.jumpmq.broker.catalog.Shovel;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** The shovels that run on this node, as management sees them. Any thread may call it, and no call blocks. */
public interface ShovelWorkers {
    /** For a broker that runs no shovels. */
    ShovelWorkers NONE = new ShovelWorkers() {
        @Override
        public @Nullable Status status(Shovel shovel) {
            return null;
        }

        @Override
        public void restart(Shovel shovel) {}
    };

    /** Returns null unless this node is responsible for the shovel. */
    @Nullable Status status(Shovel shovel);

    /**
     * Stops the shovel's worker and starts a new one at once. Does nothing unless this node is responsible for the
     * shovel.
     */
    void restart(Shovel shovel);

    /** RabbitMQ's states of a shovel. */
    enum State {
        STARTING,
        RUNNING,
        /** The shovel runs, but waits for credit from its destination. */
        FLOW,
        /** The shovel runs, but an alarm at its destination blocks publishers. */
        BLOCKED,
        /** The shovel has failed, and may be waiting to reconnect. */
        TERMINATED
    }

    /**
     * The status of a worker.
     *
     * @param reason why it terminated, or what it waits for in the state {@code FLOW}, without passwords; otherwise empty
     * @param warning why its source can lose messages; otherwise empty
     * @param sinceMillis when it entered this state, since 1970
     * @param sourceUri the index of the URI in use, among those of the source
     * @param targetUri the same for the destination
     * @param forwarded the messages that it has moved since it started on this node
     * @param pending the messages that it has received, but that the destination has not yet accepted
     * @param remaining the messages that it must still move before {@code src-delete-after} ends it
     */
    record Status(
            State state,
            String reason,
            String warning,
            long sinceMillis,
            int sourceUri,
            int targetUri,
            long forwarded,
            long pending,
            OptionalLong remaining) {}
}

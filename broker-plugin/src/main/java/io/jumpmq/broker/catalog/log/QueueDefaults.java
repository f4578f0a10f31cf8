package io.jumpmq.broker.catalog.log;

import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.replica.ReplicaSet;
import java.util.List;

/**
 * This node's settings for new queues. They become part of a declaration before it enters the log, so that all nodes use the same
 * defaults for it. Any thread may set them.
 */
public final class QueueDefaults {
    private volatile boolean spreadsQueues;
    private volatile int groupSize = ReplicaSet.DEFAULT_SIZE;

    QueueDefaults() {}

    /** Sets whether new queues go to the node with the fewest, unless an argument or a policy places them. */
    public void spreadQueues(boolean spread) {
        spreadsQueues = spread;
    }

    /** Sets how many replicas a quorum queue gets, unless an argument gives a number. */
    public void replicateQueues(int size) {
        groupSize = Math.min(size, ClusterRecord.MAX_MEMBERS);
    }

    List<Command> addTo(List<Command> commands) {
        return commands.stream()
                .map(command -> command instanceof Command.DeclareQueue queue ? addTo(queue) : command)
                .toList();
    }

    private Command addTo(Command.DeclareQueue queue) {
        Command.DeclareQueue sized = queue.withGroupSize(groupSize);
        return spreadsQueues ? sized.spread() : sized;
    }
}

package io.jumpmq.broker.catalog.replica;

import io.jumpmq.broker.node.NodeId;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A queue's move to another node, in a cluster that has not enabled replication yet. Until the last step, publishers
 * send to the old node, which forwards the messages in order.
 *
 * @param from the old location
 * @param isLastStep whether publishers wait until all messages have reached the new leader
 * @param left the nodes that have stopped sending to the old location
 */
public record QueueMove(QueueSite from, boolean isLastStep, List<NodeId> left) {
    /** A step of a move. */
    public enum Step {
        /** Few messages are left on the old node, so the last step begins: publishers must wait. */
        HOLD,
        /** The last step takes too long, so publishers send to the old location again. */
        RESUME,
        /** A node has stopped sending to the old location. */
        LEAVE,
        /** All messages have arrived. */
        END
    }

    public static QueueMove begun(QueueSite from) {
        return new QueueMove(from, false, List.of());
    }

    /**
     * Returns the state after a node's step.
     *
     * @return null if the move has ended
     */
    public @Nullable QueueMove after(Step step, NodeId by) {
        return switch (step) {
            case HOLD -> isLastStep ? this : new QueueMove(from, true, List.of());
            case RESUME -> isLastStep ? begun(from) : this;
            case LEAVE -> !isLastStep || left.contains(by) ? this : new QueueMove(from, true, with(by));
            case END -> isLastStep && by.equals(from.node().node()) ? null : this;
        };
    }

    private List<NodeId> with(NodeId node) {
        return Stream.concat(left.stream(), Stream.of(node))
                .sorted(Comparator.comparing(NodeId::value))
                .toList();
    }
}

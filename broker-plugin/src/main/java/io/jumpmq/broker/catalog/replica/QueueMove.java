package io.jumpmq.broker.catalog.replica;

import io.jumpmq.broker.node.NodeId;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A queue's move in progress. Until the last step, publishers send to the old node, which forwards in order.
 *
 * @param from the old location
 * @param isLastStep whether publishers wait until all messages have reached the new leader
 * @param left the nodes that have stopped sending to the old location
 */
public record QueueMove(QueueSite from, boolean isLastStep, List<NodeId> left) {
    /** What takes a move further. */
    public enum Step {
        /** Little is left: publishers are to wait. */
        HOLD,
        /** That takes too long: publishers send to where the rest is again. */
        RESUME,
        /** A node sends nothing more to where the queue was. */
        LEAVE,
        /** Nothing is left. */
        END
    }

    public static QueueMove begun(QueueSite from) {
        return new QueueMove(from, false, List.of());
    }

    /**
     * The move after a step that a node has made.
     *
     * @return null: it is over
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

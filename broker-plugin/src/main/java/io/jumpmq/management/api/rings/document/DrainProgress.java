package io.jumpmq.management.api.rings.document;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** Whether queues have settled their messages below their {@link DrainMarks}: the document of {@code /drained}. */
public record DrainProgress(boolean drained, List<Queue> queues) {
    public static final String DRAINED = "drained";
    public static final String DRAINING = "draining";
    public static final String DELETED = "deleted";
    public static final String UNREACHABLE = "unreachable";
    public static final String MARK_OUTDATED = "mark_outdated";

    /**
     * The progress of one queue.
     *
     * @param messages the most messages that can remain below the mark; null if no node has answered for the queue
     */
    public record Queue(String name, String state, @Nullable Long messages) {}

    public List<String> namesIn(String state) {
        return queues.stream()
                .filter(queue -> queue.state.equals(state))
                .map(Queue::name)
                .toList();
    }
}

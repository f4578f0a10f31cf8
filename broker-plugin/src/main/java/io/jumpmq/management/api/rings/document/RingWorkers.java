package io.jumpmq.management.api.rings.document;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.jumpmq.text.Amounts;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The workers of a ring: the connections that subscribe to those of its queues that have a single active consumer.
 *
 * @param queueCount the number of these queues
 * @param spreadQueueCount the number of those queues whose active consumer a ring chooses
 * @param connections the workers, the largest share first
 * @param connectionsOmitted the number of further workers
 * @param ownConnectionsOnly whether the user may see only their own connections
 * @param unreportedNodes the nodes and routers that are silent. Their workers are missing, and so are the
 *     queues that they lead
 * @param note null unless spreading the consumers would relieve a worker that has most of the queues, or a hand-over is delayed
 */
public record RingWorkers(
        int queueCount,
        int spreadQueueCount,
        List<Worker> connections,
        int connectionsOmitted,
        boolean ownConnectionsOnly,
        List<String> unreportedNodes,
        @Nullable Note note) {

    /** Says whether the ring spreads its queues, and what the list lacks. */
    @JsonProperty(value = "remarks", access = JsonProperty.Access.READ_ONLY)
    public List<String> remarks() {
        List<String> remarks = new ArrayList<>();
        if (spreadQueueCount < queueCount) {
            remarks.add("Spreading (the policy key spread-consumers) is off for "
                    + Amounts.count(queueCount - spreadQueueCount) + " of " + Amounts.counted(queueCount, "queue")
                    + ", so each of these stays with its active worker.");
        } else {
            remarks.add("Spreading is on.");
        }
        if (connectionsOmitted > 0) {
            remarks.add("Further workers, which are not listed: " + Amounts.count(connectionsOmitted) + ".");
        }
        if (ownConnectionsOnly) {
            remarks.add("Without the tag monitoring, you see only your own connections.");
        }
        if (!unreportedNodes.isEmpty()) {
            remarks.add("These nodes are silent, so their workers and queues are missing: "
                    + String.join(", ", unreportedNodes) + ".");
        }
        return remarks;
    }

    /**
     * One connection.
     *
     * @param connection its name under {@code /connections}
     * @param clientName the name that the client has given it, if any
     * @param share the share of the ring's weight that its active queues have
     * @param activeQueues the queues whose active consumer it has
     * @param standbyQueues the first of the queues for which it only stands by
     * @param standbyCount the number of all queues for which it only stands by
     */
    public record Worker(
            String connection,
            @Nullable String clientName,
            String peerAddress,
            double share,
            List<String> activeQueues,
            List<String> standbyQueues,
            int standbyCount) {
        /** The name by which an operator knows it: the one that the client has given, or else its address. */
        public String name() {
            return clientName == null || clientName.isBlank() ? peerAddress : clientName;
        }
    }

    /**
     * Advice, which is no problem and fails no check.
     *
     * @param command null if no command helps, or if the user may not read the policies, from which it is derived
     */
    public record Note(String message, @Nullable String command) {}
}

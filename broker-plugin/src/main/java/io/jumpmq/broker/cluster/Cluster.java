package io.jumpmq.broker.cluster;

import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The nodes that share one catalog, as operators see and change them. Thread-safe. */
public interface Cluster {
    /** The most members that have a vote. Further members are learners. */
    int MAX_VOTERS = 5;

    /** Returns the cluster of a standalone node. */
    static Cluster alone(Member member, Incarnation incarnation) {
        return new Alone(member, incarnation);
    }

    /** This node. */
    NodeId self();

    /** All members, this one among them, in the order of their names. */
    List<MemberState> members();

    /** Whether catalog changes can be committed now. */
    boolean hasQuorum();

    /**
     * The last log index that this node has applied; 0 if there is none. On the catalog's loop it matches the catalog
     * exactly.
     */
    long appliedIndex();

    /**
     * Waits until all live members have applied the log up to an index. Returns the names of those that have not done
     * so within the timeout.
     */
    CompletableFuture<List<String>> awaitApplied(long index, long millis);

    /**
     * Removes a member permanently, with its vote, its replicas and the queues that have no other replica, without
     * asking it. If the member is this node and is the catalog's leader, it first transfers that leadership.
     *
     * @param user the author in the history of each ring that loses a queue
     */
    CompletableFuture<Void> forget(NodeId member, String user);

    /** The same without a user. */
    default CompletableFuture<Void> forget(NodeId member) {
        return forget(member, "");
    }

    /**
     * The number of frames and optional fields from other nodes that were ignored, because only later versions know
     * them.
     */
    long ignoredExtensions();

    /** From where a node of a cluster that this one has replaced keeps connecting to this node; null if none does. */
    default @Nullable String formerNodeHost() {
        return null;
    }

    /** Makes another voter the catalog's leader. */
    CompletableFuture<Void> transferLeadership(NodeId member);

    /**
     * Sends a management request to a member.
     *
     * @return its answer; the future fails if the member is unreachable or does not answer in time
     */
    CompletableFuture<byte[]> ask(NodeId member, byte[] question);

    /** Sets the handler for other members' management requests. */
    void answerWith(Respondent respondent);

    /** Answers other members' management requests. Any thread may call it, and it must not block. */
    interface Respondent {
        CompletableFuture<byte[]> answer(byte[] question);
    }
}

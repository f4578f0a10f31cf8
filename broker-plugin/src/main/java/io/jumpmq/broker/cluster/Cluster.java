package io.jumpmq.broker.cluster;

import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The nodes that agree on one catalog, as operators see and change them. Any thread. */
public interface Cluster {
    /** Further members are learners. */
    int MAX_VOTERS = 5;

    /** A node on its own: nobody to agree with. */
    static Cluster alone(Member member, Incarnation incarnation) {
        return new Alone(member, incarnation);
    }

    /** This node. */
    NodeId self();

    /** All members, this one among them, in the order of their names. */
    List<MemberState> members();

    /** Whether changes can be agreed on now. */
    boolean hasQuorum();

    /** Up to which index of the log this node has applied it; 0: there is none. On the catalog's loop it is exactly what the catalog shows. */
    long appliedIndex();

    /** Completed with the names of those live members that have not applied the log up to an index when the time is over. */
    CompletableFuture<List<String>> awaitApplied(long index, long millis);

    /** Has a member's vote, queues and exclusive things go for good; it is not asked. This node leaves so: it hands over first. */
    CompletableFuture<Void> forget(NodeId member);

    /** How many frames and extensions other nodes have sent that only later versions know. */
    long ignoredExtensions();

    /** Has another voter lead. */
    CompletableFuture<Void> transferLeadership(NodeId member);

    /**
     * Asks a member something that the part of it answers which operators talk to.
     *
     * @return its answer; exceptionally when it cannot be reached, or does not answer in time
     */
    CompletableFuture<byte[]> ask(NodeId member, byte[] question);

    /** Who answers what other members ask here. */
    void answerWith(Respondent respondent);

    /** Answers other members' questions. Any thread; it does not wait. */
    interface Respondent {
        CompletableFuture<byte[]> answer(byte[] question);
    }
}

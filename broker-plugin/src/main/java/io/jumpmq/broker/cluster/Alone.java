package io.jumpmq.broker.cluster;

import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A standalone node, presented as a cluster with one member. */
record Alone(Member member, Incarnation incarnation) implements Cluster {
    @Override
    public NodeId self() {
        return member.id();
    }

    @Override
    public List<MemberState> members() {
        return List.of(new MemberState(member, MemberState.Role.LEADER, true, incarnation, appliedIndex(), List.of()));
    }

    @Override
    public boolean hasQuorum() {
        return true;
    }

    @Override
    public long appliedIndex() {
        return 0;
    }

    @Override
    public CompletableFuture<List<String>> awaitApplied(long index, long millis) {
        return CompletableFuture.completedFuture(List.of());
    }

    @Override
    public CompletableFuture<Void> forget(NodeId other, String user) {
        return refused();
    }

    @Override
    public long ignoredExtensions() {
        return 0;
    }

    @Override
    public CompletableFuture<Void> transferLeadership(NodeId other) {
        return refused();
    }

    @Override
    public CompletableFuture<byte[]> ask(NodeId other, byte[] question) {
        return refused();
    }

    @Override
    public void answerWith(Respondent respondent) {
        // There is no other member that could send a request.
    }

    private static <R> CompletableFuture<R> refused() {
        return CompletableFuture.failedFuture(
                new AmqpException(ReplyCode.PRECONDITION_FAILED, "this node is not a member of a cluster"));
    }
}

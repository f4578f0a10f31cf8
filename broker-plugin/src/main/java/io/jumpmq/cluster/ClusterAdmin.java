package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.log.NoQuorumException;
import io.jumpmq.broker.catalog.log.OutcomeUnknownException;
import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.broker.cluster.Cluster.Respondent;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.Rpc;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import io.jumpmq.watch.InternalErrors;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Carries out operators' cluster commands: listing and removing members, transferring the catalog's leadership, and
 * querying other nodes. Thread-safe.
 */
final class ClusterAdmin implements Cluster {
    /**
     * How long a leaving node waits to hear that Raft has removed it as a voter. It then leaves anyway, because the
     * other nodes may be down.
     */
    private static final long LEAVE_MILLIS = 10_000;

    /**
     * How long {@code forget} waits for a catalog leader to be elected. Nodes that were restored from a backup do not
     * vote until they hear from all voters, so an election may become possible only when {@code forget} tells them not
     * to wait for the forgotten member: see {@link RestoreGuard}.
     */
    private static final long ELECTION_MILLIS = 8_000;

    private static final long POLL_MILLIS = 100;

    private final ClusterNode.Wiring wiring;
    private final ClusterCatalogLog log;
    private final PeerStatus status;
    private final AppliedWaits waits;
    private final Voting voting;
    private final Rpc rpc;

    /** Completed when this node has left; null unless an operator has asked it to leave. */
    private volatile @Nullable CompletableFuture<Void> leaving;

    ClusterAdmin(
            ClusterNode.Wiring wiring,
            ClusterCatalogLog log,
            PeerStatus status,
            AppliedWaits waits,
            Voting voting,
            Rpc rpc) {
        this.wiring = wiring;
        this.log = log;
        this.status = status;
        this.waits = waits;
        this.voting = voting;
        this.rpc = rpc;
    }

    @Override
    public NodeId self() {
        return wiring.self().id();
    }

    @Override
    public List<MemberState> members() {
        return status.view().members();
    }

    @Override
    public boolean hasQuorum() {
        return status.view().hasQuorum();
    }

    @Override
    public long appliedIndex() {
        return status.appliedIndex();
    }

    @Override
    public CompletableFuture<List<String>> awaitApplied(long index, long millis) {
        return log.onLoop(() -> waits.all(index, millis));
    }

    @Override
    public CompletableFuture<Void> forget(NodeId member, String user) {
        if (!member.equals(self())) {
            return log.onLoop(() -> awaitLeader(status.abandon(member) ? ELECTION_MILLIS : 0)
                    .thenCompose(unused ->
                            log.commit(new Command.ForgetMember(member), user).exceptionallyCompose(this::advised)));
        }
        String needed = Voting.whyNeeded(member, members());
        if (needed != null) {
            return CompletableFuture.failedFuture(refusal("this node cannot leave: " + needed));
        }
        CompletableFuture<Void> left = new CompletableFuture<>();
        leaving = left;
        wiring.catalogLoop().submit(result -> leave(result, user), left);
        return left.whenComplete((unused, failure) -> {
            if (failure != null) {
                leaving = null;
            }
        });
    }

    /** An operator who forgets a node does not expect it back, so waiting will not restore the majority. */
    private CompletableFuture<Void> advised(Throwable failure) {
        return CompletableFuture.failedFuture(
                failure instanceof NoQuorumException refusal && !hasQuorum()
                        ? refusal.advising(
                                "removing a node needs a majority, so start the missing nodes. If they are lost for"
                                        + " good, stop the remaining ones, and run"
                                        + " 'jumpmq store recover' on the data directory of one")
                        : failure);
    }

    /** Completes when the catalog has a leader, or at the timeout. */
    private CompletableFuture<Void> awaitLeader(long millis) {
        if (millis <= 0 || log.leader() != null) {
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<Void> later = new CompletableFuture<>();
        wiring.catalogLoop().schedule(() -> later.complete(null), POLL_MILLIS);
        return later.thenCompose(unused -> awaitLeader(millis - POLL_MILLIS));
    }

    /**
     * Removes this node from the cluster. If it is the leader, it first transfers leadership, because a leader cannot
     * remove its own vote.
     */
    @SuppressWarnings("FutureReturnValueIgnored") // The result completes `left`.
    private void leave(CompletableFuture<Void> left, String user) {
        voting.successor()
                .map(this::transferLeadership)
                .orElse(CompletableFuture.completedFuture(null))
                .thenCompose(unused -> log.onLoop(() -> log.commit(new Command.ForgetMember(self()), user)))
                .whenComplete((unused, failure) -> {
                    if (failure == null) {
                        wiring.catalogLoop().schedule(() -> left.complete(null), LEAVE_MILLIS);
                    } else {
                        left.completeExceptionally(failure);
                    }
                });
    }

    @Nullable CompletableFuture<Void> leaving() {
        return leaving;
    }

    @Override
    public long ignoredExtensions() {
        return wiring.links().ignored();
    }

    @Override
    public @Nullable String formerNodeHost() {
        return wiring.links().formerNodeHost();
    }

    @Override
    public CompletableFuture<Void> transferLeadership(NodeId member) {
        return log.onLoop(() -> requestTransfer(member)).exceptionally(failure -> {
            InternalErrors.logIfInternal("transferring the leadership", failure);
            Throwable cause =
                    failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
            if (cause instanceof IOException) {
                throw new OutcomeUnknownException("the catalog leader did not answer: " + cause.getMessage());
            }
            throw cause instanceof AmqpException refusal
                    ? refusal
                    : refusal("leadership transfer failed: " + cause.getMessage());
        });
    }

    private CompletableFuture<Void> requestTransfer(NodeId successor) {
        NodeId leader = log.leader();
        if (leader == null) {
            return CompletableFuture.failedFuture(new NoQuorumException("the cluster has no leader"));
        }
        return leader.equals(self())
                ? voting.transferTo(successor)
                : Introductions.requestTransfer(rpc, leader, successor);
    }

    private static AmqpException refusal(String reason) {
        return new AmqpException(ReplyCode.PRECONDITION_FAILED, reason);
    }

    @Override
    public CompletableFuture<byte[]> ask(NodeId member, byte[] request) {
        return rpc.call(member, Rpc.Subject.OPERATIONS, request);
    }

    @Override
    public void answerWith(Respondent respondent) {
        rpc.serve(Rpc.Subject.OPERATIONS, respondent);
    }
}

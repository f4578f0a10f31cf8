package io.jumpmq.cluster.router;

import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.broker.cluster.Cluster.Respondent;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.Links;
import io.jumpmq.cluster.link.Rpc;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * The cluster as a router's HTTP API shows it: the nodes, plus this router as a member without a vote. Listings thus
 * include both the nodes' queues and the router's connections. Thread-safe.
 */
final class RouterCluster implements Cluster {
    private final Member self;
    private final Incarnation incarnation;
    private final RouterNode router;
    private final RouterCatalogLog log;
    private final Links links;
    private final Rpc rpc;

    RouterCluster(Member self, Incarnation incarnation, RouterNode router, RouterCatalogLog log, Links links, Rpc rpc) {
        this.self = self;
        this.incarnation = incarnation;
        this.router = router;
        this.log = log;
        this.links = links;
        this.rpc = rpc;
    }

    @Override
    public NodeId self() {
        return self.id();
    }

    @Override
    public List<MemberState> members() {
        boolean isCutOff = log.isCutOff();
        MemberState own = new MemberState(self, MemberState.Role.LEARNER, true, incarnation, appliedIndex(), List.of());
        return Stream.concat(Stream.of(own), router.nodes().stream().map(node -> isCutOff ? unreachable(node) : node))
                .sorted(Comparator.comparing(state -> state.member().name()))
                .toList();
    }

    static MemberState unreachable(MemberState node) {
        return new MemberState(node.member(), node.role(), false, null, node.appliedIndex(), node.alarms());
    }

    @Override
    public boolean hasQuorum() {
        return !log.isCutOff();
    }

    @Override
    public long appliedIndex() {
        return router.appliedIndex();
    }

    @Override
    public CompletableFuture<List<String>> awaitApplied(long index, long millis) {
        return router.awaitNodes();
    }

    @Override
    public CompletableFuture<Void> forget(NodeId member, String user) {
        return refused();
    }

    @Override
    public CompletableFuture<Void> transferLeadership(NodeId member) {
        return refused();
    }

    private static CompletableFuture<Void> refused() {
        return CompletableFuture.failedFuture(new AmqpException(
                ReplyCode.PRECONDITION_FAILED, "this is a router: send the request to a node of the cluster"));
    }

    @Override
    public long ignoredExtensions() {
        return links.ignored();
    }

    @Override
    public CompletableFuture<byte[]> ask(NodeId member, byte[] question) {
        return rpc.call(member, Rpc.Subject.OPERATIONS, question);
    }

    @Override
    public void answerWith(Respondent respondent) {
        rpc.serve(Rpc.Subject.OPERATIONS, respondent);
    }
}

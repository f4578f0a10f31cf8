package io.jumpmq.cluster.link;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.NodeId;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * {@link Links} that open no connection until this node knows the addresses of the other members. Otherwise the members
 * would count as unreachable during startup, and messages that expired while the node was down would be dead-lettered
 * to unreachable queues and dropped.
 */
public record DeferredLinks(Links links, CompletionStage<?> begun) implements Links {
    @Override
    public void serve(Service service, LaneAcceptor acceptor) {
        links.serve(service, acceptor);
    }

    @Override
    public void open(NodeId peer, Service service, int there, Loop loop, LaneHandler handler) {
        begun.thenRun(() -> links.open(peer, service, there, loop, handler));
    }

    @Override
    public void open(String host, int port, Loop loop, LaneHandler handler) {
        begun.thenRun(() -> links.open(host, port, loop, handler));
    }

    @Override
    public void keepAlive(Loop loop) {
        links.keepAlive(loop);
    }

    @Override
    public long ignored() {
        return links.ignored();
    }

    @Override
    public @Nullable String formerNodeHost() {
        return links.formerNodeHost();
    }
}

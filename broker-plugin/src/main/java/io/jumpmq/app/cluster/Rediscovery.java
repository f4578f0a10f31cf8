package io.jumpmq.app.cluster;

import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.cluster.ClusterNode;
import io.jumpmq.watch.GuardedTimer;
import java.util.List;

/**
 * Repeats peer discovery on a node that is already a cluster member, and exchanges addresses with the nodes that it
 * finds. That finds members whose address has changed. It also causes a warning in the log if a discovered node belongs
 * to another cluster. It has its own thread, because DNS may block.
 */
final class Rediscovery implements AutoCloseable {
    private static final long ROUND_MILLIS = 2_000;

    /**
     * While all members are reachable, the discovery serves only to detect a second cluster. A dynamic discovery is
     * then repeated in only one of this many periodic runs, unless this node is the only member. A fixed list is not
     * tried again at all.
     */
    private static final int QUIET_ROUNDS = 15;

    private final Discovery discovery;
    private final ClusterNode node;
    private final GuardedTimer timer = new GuardedTimer("jumpmq-discovery");
    private long rounds;

    Rediscovery(Discovery discovery, ClusterNode node) {
        this.discovery = discovery;
        this.node = node;
    }

    void start() {
        timer.repeat(this::round, ROUND_MILLIS);
    }

    private void round() {
        List<MemberState> members = node.admin().members();
        boolean isDue = rounds++ % QUIET_ROUNDS == 0 || members.size() == 1;
        if (!members.stream().allMatch(MemberState::isReachable) || (discovery.isDynamic() && isDue)) {
            discovery
                    .lookUp()
                    .others()
                    .forEach(other -> node.exchangeAddresses(other.getHostString(), other.getPort()));
        }
    }

    @Override
    public void close() {
        timer.close();
    }
}

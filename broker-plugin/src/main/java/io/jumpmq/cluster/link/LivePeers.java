package io.jumpmq.cluster.link;

import io.jumpmq.broker.node.NodeId;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Tracks which process is at the other end of each node's open links. While a process has an open link, no other
 * process is admitted with the same node id. Thread-safe.
 */
final class LivePeers {
    private record Live(NodeIdentity peer, int links) {}

    private final Map<NodeId, Live> live = new ConcurrentHashMap<>();
    private final Consumer<NodeId> linked;

    /** @param linked called for each link that is admitted */
    LivePeers(Consumer<NodeId> linked) {
        this.linked = linked;
    }

    /**
     * Counts a new link to a peer.
     *
     * @return whether it is the first
     */
    boolean enter(NodeIdentity peer) throws LinkException {
        Live now = live.merge(peer.node(), new Live(peer, 1), (known, fresh) -> {
            boolean isSame = known.peer.process() == peer.process();
            return new Live(known.peer, isSame ? known.links + 1 : known.links);
        });
        if (now.peer.process() != peer.process()) {
            throw new LinkException(
                    Refusal.CLONE,
                    "node " + now.peer + " is still linked from another process, so '" + peer.name()
                            + "' is refused. If the node has just restarted, its old link times out in a few seconds."
                            + " If the refusals continue, one of the two runs on a copy of the other's data directory:"
                            + " stop the copy");
        }
        linked.accept(peer.node());
        return now.links == 1;
    }

    /**
     * Counts a closed link.
     *
     * @return whether it was the last
     */
    boolean leave(NodeIdentity peer) {
        Live left = live.computeIfPresent(
                peer.node(), (node, known) -> known.links == 1 ? null : new Live(known.peer, known.links - 1));
        return left == null;
    }
}

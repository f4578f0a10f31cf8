package io.jumpmq.app.cluster;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;

/** Where a node looks for the other nodes of its cluster. */
public interface Discovery {
    /**
     * What one lookup finds.
     *
     * @param others the cluster ports of the other nodes
     * @param isFirst whether this node is the one that founds the cluster if there is none
     * @param answersNeeded how many of the others must first answer that they have no cluster
     */
    record Seeds(List<InetSocketAddress> others, boolean isFirst, int answersNeeded) {
        /**
         * Creates a result that lets this node found a cluster only once a majority of all nodes, this one included,
         * are known to have none.
         */
        static Seeds byMajority(List<InetSocketAddress> others, boolean isFirst) {
            return new Seeds(others, isFirst, (others.size() + 1) / 2);
        }
    }

    /** Looks up the other nodes. It may block on DNS, so do not call it on an event loop. */
    Seeds lookUp();

    /** Whether this node can ever be the one that founds the cluster. If not, it can only join one. */
    boolean mayFound();

    /** Whether nodes appear and disappear between lookups, so that a lookup may be incomplete. */
    boolean isDynamic();

    /**
     * The host under which the other nodes find this one, if it listens on all addresses. If the result is empty, the
     * host of the node's name is used.
     */
    default Optional<String> ownHost() {
        return Optional.empty();
    }

    /** Formats an address as {@code HOST:PORT}. */
    static String print(InetSocketAddress contact) {
        return contact.getHostString() + ":" + contact.getPort();
    }
}

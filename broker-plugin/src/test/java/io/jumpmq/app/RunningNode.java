package io.jumpmq.app;

import io.jumpmq.management.node.Node;

/** Gives tests in other packages access to the node object of an embedded broker, on which the management API works. */
public final class RunningNode {
    private RunningNode() {}

    public static Node of(JumpMq broker) {
        return broker.running().node();
    }
}

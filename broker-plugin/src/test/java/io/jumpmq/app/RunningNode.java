package io.jumpmq.app;

import io.jumpmq.management.node.Node;

/** Gives tests of other packages the management view of an embedded broker. */
public final class RunningNode {
    private RunningNode() {}

    public static Node of(JumpMq broker) {
        return broker.running().node();
    }
}

package io.jumpmq.broker.node;

/** The ids of a test node and of two client connections to it. */
public final class TestIds {
    public static final Incarnation NODE = new Incarnation(NodeId.of(0x1234, 0x5678), 7);
    public static final ConnectionId OPERATOR = NODE.operator();
    public static final ConnectionId CLIENT = new ConnectionId(NODE, 1);
    public static final ConnectionId OTHER_CLIENT = new ConnectionId(NODE, 2);

    private TestIds() {}
}

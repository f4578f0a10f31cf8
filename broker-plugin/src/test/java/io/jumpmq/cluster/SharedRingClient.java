package io.jumpmq.cluster;

import io.jumpmq.amqp.Method;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.value.FieldTable;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A connection to a {@link SharedRing}. It ends when its node stops accepting clients, or sends it away. */
abstract class SharedRingClient {
    private static final long TICK_MILLIS = 1_000;

    final SimulatedNode node;
    final SimulatedClient peer;
    final SharedRingHost host;
    final int id;

    private long tickMillis;
    private boolean isOpen = true;

    SharedRingClient(SharedRingHost host, SimulatedNode node, String name) {
        this.host = host;
        this.node = node;
        this.id = host.nextConnectionId();
        FieldTable properties = FieldTable.of(
                Map.of("connection_name", name, "capabilities", FieldTable.of(Map.of("consumer_cancel_notify", true))));
        this.peer =
                new SimulatedClient(node, id, node.loops().get(id % node.loops().size()), this::receive, properties);
    }

    abstract void received(int channel, Method method, SimulatedClient.@Nullable Content content);

    private void receive(int channel, Method method, SimulatedClient.@Nullable Content content) {
        if (isOpen && method instanceof Method.ConnectionClose) {
            hangUp();
        } else if (isOpen) {
            received(channel, method, content);
        }
    }

    /** Reads what the broker has sent, and lets the connection check its timeouts as its transport does. */
    final void listen() {
        peer.listen();
        if (isOpen && host.nowMillis() >= tickMillis) {
            tickMillis = host.nowMillis() + TICK_MILLIS;
            peer.tick();
        }
    }

    final void hangUp() {
        isOpen = false;
        peer.hangUp();
    }

    final boolean isOpen() {
        return isOpen;
    }
}

package io.jumpmq.cluster;

import io.jumpmq.amqp.Method;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.simulation.SimulatedNode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A connection of a {@link RunningApplication}, with one channel. It reports whatever the broker refuses. */
abstract class OrdinaryClient {
    private static final int CHANNEL = 1;

    final SimulatedNode node;
    final RunningApplication application;

    private final SimulatedClient peer;
    private boolean isClosing;
    private boolean isOpen = true;

    OrdinaryClient(RunningApplication application, List<Method> declarations) {
        this.application = application;
        this.node = application.anyNode();
        this.peer = new SimulatedClient(
                node, application.nextConnectionId(), node.loops().get(0), this::receive);
        send(new Method.ChannelOpen());
        declarations.forEach(this::send);
    }

    /** Does what is due, once a second. */
    abstract void work(long nowMillis);

    abstract void received(Method method, SimulatedClient.@Nullable Content content);

    final void step(long nowMillis) {
        if (isOpen) {
            peer.tick();
            peer.listen();
        }
        if (isOpen && !isClosing) {
            work(nowMillis);
        }
    }

    private void receive(int channel, Method method, SimulatedClient.@Nullable Content content) {
        if (method instanceof Method.ChannelCloseOk) {
            hangUp();
        } else if (method instanceof Method.ChannelClose
                || method instanceof Method.ConnectionClose
                || method instanceof Method.ConnectionBlocked
                || method instanceof Method.BasicCancel
                || method instanceof Method.BasicNack
                || method instanceof Method.BasicReturn) {
            application.violated("the broker refuses", method.toString());
            hangUp();
        } else if (isOpen && !isClosing) {
            received(method, content);
        }
    }

    final void send(Method method) {
        peer.send(CHANNEL, method);
    }

    final void publish(String exchange, String key, String body) {
        peer.publish(CHANNEL, exchange, key, SimulatedClient.PERSISTENT, body, true);
    }

    final void close() {
        isClosing = true;
        send(new Method.ChannelClose(200, "", 0, 0));
    }

    /** Ends the connection at once, as when the process is killed or its node stops. */
    final void hangUp() {
        isOpen = false;
        peer.hangUp();
    }

    final boolean isClosing() {
        return isClosing;
    }

    final boolean isOpen() {
        return isOpen;
    }
}

package io.jumpmq.session.amqp10;

import io.jumpmq.simulation.SimulatedNode;
import org.apache.qpid.proton.amqp.messaging.Accepted;

/** An AMQP 1.0 worker with several links on one session. It accepts their deliveries in the order of their arrival. */
public final class LineReceiver {
    private final Amqp10Conversation session;
    private int links;
    private long nextDeliveryId;

    public LineReceiver(SimulatedNode node, int connectionId) {
        this.session = new Amqp10Conversation(node, connectionId);
    }

    public void attach(String queue, int credit) {
        session.say(FrameClient.consumer(links, queue, false));
        session.grant(links++, credit);
    }

    public void acceptNext() {
        session.settle(nextDeliveryId, nextDeliveryId, Accepted.getInstance());
        nextDeliveryId++;
    }

    public void tick() {
        session.client.tick();
    }
}

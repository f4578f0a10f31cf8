package io.jumpmq.session.amqp10;

import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.simulation.SimulatedNode;
import java.util.ArrayList;
import java.util.List;
import org.apache.qpid.proton.amqp.Symbol;
import org.apache.qpid.proton.amqp.transport.Flow;

/** An AMQP 1.0 receiver for the stories, which only listens for {@code rabbitmq:active}. */
public final class ActivityReceiver {
    private final FrameClient client;
    private final List<Object> told = new ArrayList<>();

    public ActivityReceiver(SimulatedNode node, int connectionId, String queue) {
        this.client = new FrameClient(node, connectionId, ConnectionSettings.DEFAULT).open();
        client.say(FrameClient.consumer(0, queue, false));
    }

    /** All values that it has been told so far. */
    public List<Object> told() {
        for (FrameCodec.Frame frame : client.hear()) {
            if (frame.body() instanceof Flow flow && flow.getProperties() != null) {
                told.add(flow.getProperties().get(Symbol.valueOf("rabbitmq:active")));
            }
        }
        return List.copyOf(told);
    }

    public void hangUp() {
        client.hangUp();
    }
}

package io.jumpmq.cluster;

import io.jumpmq.amqp.Method;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.simulation.SimulatedNode;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Publishes the jobs of a {@link SharedRing} with confirms. It resends nothing, so every repeat is the broker's. */
final class SharedRingPublisher extends SharedRingClient {
    private static final int CHANNEL = 1;
    private static final int MAX_UNANSWERED = 64;

    private final NavigableMap<Long, Job> unanswered = new TreeMap<>();
    private final SharedRingLedger ledger;
    private long published;

    SharedRingPublisher(SharedRingHost host, SimulatedNode node, SharedRingLedger ledger) {
        super(host, node, "publisher");
        this.ledger = ledger;
        peer.send(CHANNEL, new Method.ChannelOpen());
        peer.send(CHANNEL, new Method.ConfirmSelect(false));
    }

    /** @param queue the queue to which the ring sends the key now */
    void publish(String key, String queue) {
        if (hasRoom()) {
            Job job = ledger.publishing(id, key, queue);
            unanswered.put(++published, job);
            peer.publish(CHANNEL, job.exchange, key, SimulatedClient.PERSISTENT, job.name);
        }
    }

    boolean hasRoom() {
        return unanswered.size() < MAX_UNANSWERED;
    }

    boolean isAnswered() {
        return unanswered.isEmpty();
    }

    @Override
    void received(int channel, Method method, SimulatedClient.@Nullable Content content) {
        if (method instanceof Method.BasicAck ack) {
            Map<Long, Job> confirmed = answered(ack.deliveryTag(), ack.multiple());
            confirmed.values().forEach(ledger::confirmed);
            confirmed.clear();
        } else if (method instanceof Method.BasicNack nack) {
            answered(nack.deliveryTag(), nack.multiple()).clear();
        } else if (method instanceof Method.ChannelClose) {
            hangUp();
        }
    }

    private Map<Long, Job> answered(long tag, boolean multiple) {
        return unanswered.subMap(multiple ? 0 : tag, true, tag, true);
    }
}

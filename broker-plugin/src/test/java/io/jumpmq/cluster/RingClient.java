package io.jumpmq.cluster;

import io.jumpmq.amqp.Method;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** A channel that publishes to the exchange {@value #RING} with confirms, or consumes from one queue. */
final class RingClient implements SimulatedClient.Listener {
    static final String RING = "ring";

    private static final FieldTable PROPERTIES =
            FieldTable.of(Map.of("capabilities", FieldTable.of(Map.of("consumer_cancel_notify", true))));

    final SimulatedNode node;

    /** The bodies of confirmed messages, by publish sequence number. */
    final NavigableMap<Long, String> confirmed = new TreeMap<>();

    /** The bodies of the deliveries that were flagged as redelivered. */
    final List<String> redelivered = new ArrayList<>();

    private final SimulatedClient peer;
    private final NavigableMap<Long, String> unconfirmed = new TreeMap<>();
    private final NavigableMap<Long, String> held = new TreeMap<>();
    private long published;
    private boolean isOpen = true;

    RingClient(SimulatedNode node, int id) {
        this.node = node;
        this.peer =
                new SimulatedClient(node, id, node.loops().get(id % node.loops().size()), this, PROPERTIES);
        peer.send(1, new Method.ChannelOpen());
        peer.send(1, new Method.ConfirmSelect(false));
    }

    void publish(String key, String body) {
        publish(RING, key, body, 0);
    }

    void publish(String exchange, String key, String body, int priority) {
        publish(exchange, key, body, priority, null);
    }

    void publishWithTtl(String key, String body, long ttlMillis) {
        publish(RING, key, body, 0, Long.toString(ttlMillis));
    }

    private void publish(String exchange, String key, String body, int priority, String expiration) {
        unconfirmed.put(++published, body);
        MessageProperties properties = new MessageProperties(
                null, null, null, 2, priority, null, null, expiration, null, null, null, null, null, null);
        peer.publish(1, exchange, key, properties, body);
    }

    /** Publishes a message whose body is its id for deduplication. */
    void publishWithId(String key, String id) {
        publishWithHeaders(RING, key, id, Map.of("x-deduplication-header", id));
    }

    void publishWithHeaders(String exchange, String key, String body, Map<String, Object> headers) {
        unconfirmed.put(++published, body);
        peer.publish(1, exchange, key, SimulatedClient.PERSISTENT.with(FieldTable.of(headers)), body);
    }

    int unanswered() {
        return unconfirmed.size();
    }

    RingClient consume(String queue, int prefetch) {
        peer.send(1, new Method.BasicQos(0, prefetch, false));
        peer.send(1, new Method.BasicConsume(queue, "c", false, false, false, false, FieldTable.EMPTY));
        return this;
    }

    /** Consumes several queues with one prefetch limit for all of them, as Celery does. */
    RingClient consumeAll(List<String> queues, int prefetch) {
        peer.send(1, new Method.BasicQos(0, prefetch, true));
        queues.forEach(queue ->
                peer.send(1, new Method.BasicConsume(queue, queue, false, false, false, false, FieldTable.EMPTY)));
        return this;
    }

    /** Lets the broker's side of the connection do its periodic work. */
    void tick() {
        peer.tick();
    }

    void cancel() {
        peer.send(1, new Method.BasicCancel("c", false));
    }

    void get(String queue) {
        peer.send(1, new Method.BasicGet(queue, false));
    }

    /** Declares an exclusive queue, or else an auto-delete one. */
    void declareShortLived(String queue, boolean isExclusive) {
        peer.send(1, new Method.QueueDeclare(queue, false, false, isExclusive, !isExclusive, false, FieldTable.EMPTY));
    }

    void purge(String queue) {
        peer.send(1, new Method.QueuePurge(queue, false));
    }

    void delete(String queue) {
        peer.send(1, new Method.QueueDelete(queue, false, false, false));
    }

    /** The bodies of its unsettled deliveries. */
    List<String> held() {
        return List.copyOf(held.values());
    }

    /** Acknowledges its oldest delivery, and returns the body. */
    String ack() {
        Map.Entry<Long, String> first = held.pollFirstEntry();
        peer.send(1, new Method.BasicAck(first.getKey(), false));
        return first.getValue();
    }

    /** Acknowledges its newest delivery, and so passes the others. Returns the body. */
    String ackNewest() {
        Map.Entry<Long, String> last = held.pollLastEntry();
        peer.send(1, new Method.BasicAck(last.getKey(), false));
        return last.getValue();
    }

    void requeue() {
        peer.send(1, new Method.BasicReject(held.pollFirstEntry().getKey(), true));
    }

    void reject() {
        peer.send(1, new Method.BasicReject(held.pollFirstEntry().getKey(), false));
    }

    boolean isOpen() {
        return isOpen;
    }

    /** Whether a publish would be blocked now. */
    boolean mustWait() {
        return peer.mustWait();
    }

    void close() {
        isOpen = false;
        held.clear();
        peer.hangUp();
    }

    void listen() {
        peer.listen();
    }

    @Override
    public void received(int channel, Method method, SimulatedClient.Content content) {
        if (method instanceof Method.BasicAck ack) {
            Map<Long, String> answered = answered(ack.deliveryTag(), ack.multiple());
            confirmed.putAll(answered);
            answered.clear();
        } else if (method instanceof Method.BasicNack nack) {
            answered(nack.deliveryTag(), nack.multiple()).clear();
        } else if (method instanceof Method.BasicDeliver delivery && isOpen) {
            held.put(delivery.deliveryTag(), content.body());
            if (delivery.redelivered()) {
                redelivered.add(content.body());
            }
        } else if (method instanceof Method.BasicGetOk delivery) {
            held.put(delivery.deliveryTag(), content.body());
        } else if (method instanceof Method.BasicCancel
                || method instanceof Method.ChannelClose
                || method instanceof Method.ConnectionClose) {
            close();
        }
    }

    private Map<Long, String> answered(long tag, boolean multiple) {
        return unconfirmed.subMap(multiple ? 0 : tag, true, tag, true);
    }
}

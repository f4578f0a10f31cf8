package io.jumpmq.cluster.failover;

import io.jumpmq.amqp.Method;
import io.jumpmq.cluster.ThreeBrokers;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/** An AMQP 0-9-1 connection with one channel, which records what the broker sends. */
final class RecordingClient implements SimulatedClient.Listener {
    private static final AtomicLong IDS = new AtomicLong();

    record Received(long tag, String body, boolean redelivered, SimulatedClient.Content content) {}

    final SimulatedClient peer;
    final List<Received> deliveries = new ArrayList<>();
    private final ThreeBrokers cluster;
    private final List<Method> methods = new ArrayList<>();
    private final Set<Long> unconfirmed = new TreeSet<>();
    private boolean confirms;
    private long published;

    RecordingClient(ThreeBrokers cluster, int index) {
        this(cluster, index, FieldTable.EMPTY);
    }

    RecordingClient(ThreeBrokers cluster, int index, FieldTable clientProperties) {
        this(cluster, index, 0, clientProperties);
    }

    RecordingClient(ThreeBrokers cluster, int index, int loop) {
        this(cluster, index, loop, FieldTable.EMPTY);
    }

    private RecordingClient(ThreeBrokers cluster, int index, int loop, FieldTable clientProperties) {
        SimulatedNode node = cluster.node(index);
        long id = IDS.incrementAndGet();
        this.cluster = cluster;
        this.peer = new SimulatedClient(node, id, node.loops().get(loop), this, clientProperties);
        cluster.listen(peer::listen);
        call(new Method.ChannelOpen(), Method.ChannelOpenOk.class);
    }

    static List<String> numbers(int from, int to) {
        return IntStream.range(from, to).mapToObj(Integer::toString).toList();
    }

    RecordingClient confirming() {
        confirms = true;
        call(new Method.ConfirmSelect(false), Method.ConfirmSelectOk.class);
        return this;
    }

    RecordingClient consume(String queue, int prefetch, boolean noAck) {
        send(new Method.BasicQos(0, prefetch, false));
        call(consumeMethod(queue, "c", noAck, false), Method.BasicConsumeOk.class);
        return this;
    }

    /** Subscribes with arguments and without a prefetch limit. */
    RecordingClient join(String queue, Map<String, Object> arguments) {
        call(
                new Method.BasicConsume(queue, "c", false, false, false, false, FieldTable.of(arguments)),
                Method.BasicConsumeOk.class);
        return this;
    }

    static Method consumeMethod(String queue, String tag, boolean noAck, boolean exclusive) {
        return new Method.BasicConsume(queue, tag, false, noAck, exclusive, false, FieldTable.EMPTY);
    }

    void send(Method method) {
        peer.send(1, method);
    }

    <M extends Method> M call(Method method, Class<M> answer) {
        int before = all(answer).size();
        send(method);
        cluster.await(
                answer.getSimpleName() + " after " + methods, () -> all(answer).size() > before);
        return all(answer).get(before);
    }

    <M extends Method> M await(Class<M> type) {
        cluster.await(
                type.getSimpleName() + " after " + methods, () -> !all(type).isEmpty());
        return all(type).get(0);
    }

    <M extends Method> List<M> all(Class<M> type) {
        return methods.stream().filter(type::isInstance).map(type::cast).toList();
    }

    RecordingClient publish(String queue, List<String> bodies) {
        return publish(queue, bodies, SimulatedClient.PERSISTENT);
    }

    RecordingClient publish(String queue, List<String> bodies, MessageProperties properties) {
        for (String body : bodies) {
            peer.publish(1, "", queue, properties, body);
            if (confirms) {
                unconfirmed.add(++published);
            }
        }
        return this;
    }

    int unconfirmed() {
        return unconfirmed.size();
    }

    void awaitConfirms() {
        cluster.await("confirms", unconfirmed::isEmpty);
    }

    void awaitDeliveries(int count) {
        cluster.await(count + " deliveries", () -> deliveries.size() >= count);
    }

    List<String> bodies() {
        return deliveries.stream().map(Received::body).toList();
    }

    void ackAll() {
        send(new Method.BasicAck(0, true));
    }

    /** The nacks, cancels and closes that the broker has sent. */
    List<Method> failures() {
        return methods.stream()
                .filter(method -> method instanceof Method.BasicNack
                        || method instanceof Method.BasicCancel
                        || method instanceof Method.ChannelClose
                        || method instanceof Method.ConnectionClose)
                .toList();
    }

    @Override
    public void received(int channel, Method method, SimulatedClient.Content content) {
        if (method instanceof Method.BasicAck ack) {
            unconfirmed.removeIf(tag -> tag == ack.deliveryTag() || (ack.multiple() && tag < ack.deliveryTag()));
        } else if (method instanceof Method.BasicDeliver delivery) {
            deliveries.add(new Received(delivery.deliveryTag(), content.body(), delivery.redelivered(), content));
        } else {
            if (method instanceof Method.BasicGetOk got) {
                deliveries.add(new Received(got.deliveryTag(), content.body(), got.redelivered(), content));
            }
            methods.add(method);
        }
    }
}

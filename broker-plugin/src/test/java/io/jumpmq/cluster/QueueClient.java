package io.jumpmq.cluster;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.simulation.ConfirmLedger;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A connection to a node of a {@link ReplicatedCluster} that uses one queue on one channel, and records what it sees.
 */
final class QueueClient implements SimulatedClient.Listener {
    /** A body is the message's name, this character, and padding. */
    static final char END_OF_NAME = '|';

    /**
     * Part of the reply text with which a node closes its clients' connections when its link to another node is cut.
     */
    private static final String CUT_LINK = "a queue is unreachable, and this node's link";

    /** Part of the reply text with which a node closes them when it is cut off from most of its cluster. */
    private static final String ISOLATED = "links to most of its cluster are down";

    private static final int CHANNEL = 1;
    private static final FieldTable PROPERTIES =
            FieldTable.of(Map.of("capabilities", FieldTable.of(Map.of("consumer_cancel_notify", true))));
    private static final MessageProperties TRANSIENT =
            new MessageProperties(null, null, null, 1, null, null, null, null, null, null, null, null, null, null);

    /** A delivery; {@code wasConfirmed} tells whether its publisher had received the confirm by then. */
    record Delivery(long tag, String name, boolean redelivered, long count, long atMillis, boolean wasConfirmed) {}

    final ClusteredNode node;
    final QueueHistory queue;
    final List<String> confirmed = new ArrayList<>();
    final List<String> nacked = new ArrayList<>();
    final List<Delivery> deliveries = new ArrayList<>();

    private final ReplicatedCluster cluster;
    private final ConfirmLedger.Account account;
    private final SimulatedClient peer;
    private final Map<Long, Delivery> held = new TreeMap<>();
    private final Map<Long, String> receipts = new TreeMap<>();
    private boolean confirms;
    private boolean isPurging;
    private boolean isOpen = true;
    private int publishes;
    private int awaitedAnswers;

    QueueClient(ReplicatedCluster cluster, ClusteredNode node, Loop loop, QueueHistory queue) {
        this.cluster = cluster;
        this.node = node;
        this.queue = queue;
        this.account = cluster.ledger.openAccount();
        this.peer = new SimulatedClient(node.broker(), account.number(), loop, this, PROPERTIES);
        peer.send(CHANNEL, new Method.ChannelOpen());
    }

    /** Publishes small persistent messages and returns their names. */
    List<String> publish(int count) {
        List<String> names = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            names.add(publish(0, true));
        }
        return names;
    }

    String publish(int paddingBytes, boolean persistent) {
        if (!confirms) {
            confirms = true;
            peer.send(CHANNEL, new Method.ConfirmSelect(false));
        }
        publishes++;
        String name = account.publish(queue.name);
        queue.published(name, persistent);
        String body = name + END_OF_NAME + ".".repeat(paddingBytes);
        MessageProperties properties = persistent ? SimulatedClient.PERSISTENT : TRANSIENT;
        if (queue.isElastic) {
            properties = properties.with(FieldTable.of(Map.of(QueueHistory.KEY_HEADER, queue.keyOf(name))));
        }
        peer.publish(CHANNEL, "", queue.name, properties, body);
        return name;
    }

    QueueClient consume(int prefetch) {
        return consume(prefetch, Map.of());
    }

    QueueClient consume(int prefetch, Map<String, Object> arguments) {
        peer.send(CHANNEL, new Method.BasicQos(0, prefetch, false));
        ask(new Method.BasicConsume(queue.name, "c", false, false, false, false, FieldTable.of(arguments)));
        return this;
    }

    void get() {
        ask(new Method.BasicGet(queue.name, false));
    }

    void purge() {
        isPurging = true;
        queue.purgeBegan();
        ask(new Method.QueuePurge(queue.name, false));
    }

    /** Acknowledges all its unsettled deliveries in a transaction. */
    void commitAcks() {
        peer.send(CHANNEL, new Method.TxSelect());
        ackAll();
        ask(new Method.TxCommit());
    }

    private void ask(Method request) {
        awaitedAnswers++;
        peer.send(CHANNEL, request);
    }

    /** Whether every publish and every request has its answer. */
    boolean isAnswered() {
        return awaitedAnswers == 0 && !account.awaitsConfirms();
    }

    int unanswered() {
        return publishes - confirmed.size() - nacked.size();
    }

    /** False once the client has left, or the broker has closed its channel or cancelled its consumer. */
    boolean isOpen() {
        return isOpen;
    }

    /** Whether the broker has stopped reading from it. */
    boolean isBlocked() {
        return peer.isBlocked();
    }

    List<Delivery> held() {
        return List.copyOf(held.values());
    }

    List<String> received() {
        return deliveries.stream().map(Delivery::name).toList();
    }

    /** This client's unsettled delivery of a message or, in an elastic queue, of its bucket; null if there is none. */
    Delivery holding(String name) {
        for (Delivery delivery : held.values()) {
            if (queue.isElastic ? queue.bucketOf(delivery.name) == queue.bucketOf(name) : delivery.name.equals(name)) {
                return delivery;
            }
        }
        return null;
    }

    void ackAll() {
        held().forEach(this::ack);
    }

    void ack(Delivery delivery) {
        queue.release(delivery.name);
        cluster.ledger.acknowledged(delivery.name);
        settle(delivery, new Method.BasicAck(delivery.tag, false));
    }

    void requeue(Delivery delivery) {
        settle(delivery, new Method.BasicReject(delivery.tag, true));
    }

    /** Postpones a delivery or backs off, and then acknowledges it, which the broker must ignore. */
    void handBack(Delivery delivery, String verb, long millis) {
        FieldTable headers = FieldTable.of(Map.of("receipt", receipts.get(delivery.tag), "ms", millis));
        peer.publish(CHANNEL, "amq.delivery", verb, TRANSIENT.with(headers), "");
        settle(delivery, new Method.BasicAck(delivery.tag, false));
    }

    void reject(Delivery delivery) {
        if (queue.deadLetters == null) {
            queue.release(delivery.name);
        }
        settle(delivery, new Method.BasicReject(delivery.tag, false));
    }

    private void settle(Delivery delivery, Method settlement) {
        held.remove(delivery.tag);
        peer.send(CHANNEL, settlement);
    }

    void close() {
        isOpen = false;
        held.clear();
        peer.hangUp();
    }

    /** Lets the connection run its periodic checks while its node is isolated. */
    void tickIfIsolated() {
        if (node.isIsolated()) {
            peer.tick();
        }
    }

    /** Reads what the broker has sent. */
    void listen() {

        peer.listen();
    }

    @Override
    public void received(int channel, Method method, SimulatedClient.Content content) {
        if (!isOpen) {
            return;
        }
        if (method instanceof Method.BasicAck ack) {
            List<String> names = account.settle(ack);
            names.forEach(queue::confirmed);
            confirmed.addAll(names);
        } else if (method instanceof Method.BasicNack nack) {
            List<String> names = account.settle(nack);
            nacked.addAll(names);
            if (!queue.refusesPublishes) {
                cluster.refused(this, "a nack of " + names);
            }
        } else if (method instanceof Method.BasicDeliver delivery) {
            delivered(delivery.deliveryTag(), delivery.redelivered(), content);
        } else if (method instanceof Method.BasicGetOk delivery) {
            awaitedAnswers--;
            delivered(delivery.deliveryTag(), delivery.redelivered(), content);
        } else if (method instanceof Method.QueuePurgeOk) {
            awaitedAnswers--;
            isPurging = false;
            queue.purgeEnded();
        } else if (method instanceof Method.BasicGetEmpty
                || method instanceof Method.BasicConsumeOk
                || method instanceof Method.TxCommitOk) {
            awaitedAnswers--;
        } else if (method instanceof Method.ChannelClose || method instanceof Method.BasicCancel) {
            // A failed purge is expected: one that a lost leader may have executed cannot be repeated.
            if (!isPurging) {
                cluster.refused(this, method.toString());
            }
            close();
        } else if (method instanceof Method.ConnectionClose closed
                && closed.replyText().contains(ISOLATED)) {
            cluster.sentAway(this);
            close();
        } else if (method instanceof Method.ConnectionClose closed
                && closed.replyText().contains(CUT_LINK)) {
            cluster.refused(this, method.toString());
            close();
        }
    }

    private void delivered(long tag, boolean redelivered, SimulatedClient.Content content) {
        String name = content.body().substring(0, content.body().indexOf(END_OF_NAME));
        FieldTable headers = content.properties().headers();
        long count = headers != null && headers.get("x-delivery-count") instanceof Number n ? n.longValue() : 0;
        Delivery delivery = new Delivery(
                tag,
                name,
                redelivered,
                count,
                cluster.nowMillis(),
                cluster.ledger.confirmed().contains(name));
        cluster.delivered(this, delivery);
        if (name.startsWith(queue.name + "-")) { // Skip dead letters, which keep the name from their first queue.
            account.delivered(name, queue.keyOf(name), redelivered);
        }
        deliveries.add(delivery);
        held.put(tag, delivery);
        if (headers != null && headers.has("x-receipt")) {
            receipts.put(tag, headers.text("x-receipt"));
        }
    }

    @Override
    public String toString() {
        return "client " + account.number() + " of " + queue.name + " on " + node.name();
    }
}

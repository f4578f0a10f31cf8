package io.jumpmq.cluster;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.queue.port.DeliveryRequest.Verb;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * A connection of a {@link KeyedWorkStory}. Its one channel publishes with confirms, and may consume from one queue.
 */
final class WorkClient implements SimulatedClient.Listener {
    private static final int CHANNEL = 1;
    private static final String CONSUMER_TAG = "c";
    private static final FieldTable PROPERTIES =
            FieldTable.of(Map.of("capabilities", FieldTable.of(Map.of("consumer_cancel_notify", true))));

    final ClusteredNode node;
    final int id;

    private final WorkPlan plan;
    private final WorkLedger jobs;
    private final SimulatedClient peer;
    private final NavigableMap<Long, Job> unconfirmed = new TreeMap<>();
    private final NavigableMap<Long, Job> held = new TreeMap<>();

    /** The tags of deliveries whose handlers hang, while other handlers go on. */
    private final List<Long> hung = new ArrayList<>();

    /** What to do when a request is confirmed, by its sequence number. */
    private final NavigableMap<Long, Runnable> requests = new TreeMap<>();

    private String queue = "";
    private long published;
    private boolean isOpen = true;
    private boolean isLeaving;
    private boolean isBlocked;
    private boolean isCancelled;

    WorkClient(ClusteredNode node, int id, WorkPlan plan, WorkLedger jobs) {
        this.plan = plan;
        this.node = node;
        this.id = id;
        this.jobs = jobs;
        var loops = node.broker().loops();
        this.peer = new SimulatedClient(node.broker(), id, loops.get(id % loops.size()), this, PROPERTIES);
        send(new Method.ChannelOpen());
        send(new Method.ConfirmSelect(false));
    }

    private void send(Method method) {
        peer.send(CHANNEL, method);
    }

    void publish(Job job) {
        unconfirmed.put(++published, job);
        jobs.published(job, id);
        Map<String, String> named = new TreeMap<>(
                Map.of("x-deduplication-header", job.id, QueueChanger.KEY_HEADER, Job.routingKeyOf(job.key, plan)));
        if (plan.hasTenants()) {
            named.put(WorkQueue.TENANT_HEADER, job.tenant());
        }
        FieldTable headers = FieldTable.of(named);
        MessageProperties properties = new MessageProperties(
                null, null, headers, 2, null, null, null, null, null, null, null, null, null, null);
        peer.publish(
                CHANNEL, job.exchange, Job.routingKeyOf(job.key, plan), properties, job.name + " ".repeat(job.padding));
    }

    int unanswered() {
        return unconfirmed.size();
    }

    WorkClient consume(String from, int prefetch) {
        queue = from;
        send(new Method.BasicQos(0, prefetch, false));
        send(new Method.BasicConsume(from, CONSUMER_TAG, false, false, false, false, FieldTable.EMPTY));
        return this;
    }

    /** The queue that it consumes from; empty for a publisher. */
    String queue() {
        return queue;
    }

    /** The job of its oldest unsettled delivery; null if it has none, or has stopped working. */
    Job next() {
        return held.isEmpty() || isLeaving || isBlocked
                ? null
                : held.firstEntry().getValue();
    }

    Collection<Job> held() {
        return held.values();
    }

    void ack() {
        send(new Method.BasicAck(held.pollFirstEntry().getKey(), false));
    }

    void reject(boolean requeue) {
        send(new Method.BasicReject(held.pollFirstEntry().getKey(), requeue));
    }

    void nack() {
        send(new Method.BasicNack(held.pollFirstEntry().getKey(), false, true));
    }

    /** Postpones its oldest delivery or backs off, and then acknowledges it, as a framework does when its handler returns. */
    void handBack(Verb verb, long millis, Runnable confirmed) {
        request(verb, millis, confirmed);
        ack();
    }

    /** Extends its oldest delivery, whose handler then runs until {@link #finishLongJob}. */
    long beginLongJob(long millis, Runnable confirmed) {
        request(Verb.EXTEND, millis, confirmed);
        return held.pollFirstEntry().getKey();
    }

    /** Returns false if it has left or was cancelled meanwhile. */
    boolean finishLongJob(long tag) {
        boolean isWorking = isOpen && !isLeaving && !isCancelled;
        if (isWorking) {
            send(new Method.BasicAck(tag, false));
        }
        return isWorking;
    }

    boolean awaitsRequest() {
        return isOpen && !requests.isEmpty();
    }

    private void request(Verb verb, long millis, Runnable confirmed) {
        requests.put(++published, confirmed);
        FieldTable headers = FieldTable.of(Map.of("tag", held.firstKey(), "ms", millis));
        peer.publish(CHANNEL, "amq.delivery", verb.text(), MessageProperties.NONE.with(headers), "", true);
    }

    /** Requeues all its deliveries with one frame, as a batch listener does. */
    void nackAll() {
        send(new Method.BasicNack(held.lastKey(), true, true));
        held.clear();
    }

    /** Lets the handler of the oldest delivery hang. If that is the only handler, the client settles nothing more. */
    void hang(boolean isOnlyHandler) {
        hung.add(held.pollFirstEntry().getKey());
        isBlocked = isOnlyHandler;
    }

    /** Lets the hanging handlers fail at last. The broker must ignore that if it has taken their deliveries back. */
    void endHangs() {
        if (!isLeaving) {
            hung.forEach(tag -> send(new Method.BasicNack(tag, false, true)));
        }
        hung.clear();
        isBlocked = false;
    }

    /** Leaves as in a deployment: it cancels its consumer, and then closes its channel with deliveries unsettled. */
    void leaveInOrder() {
        if (!isLeaving) {
            isLeaving = true;
            send(new Method.BasicCancel(CONSUMER_TAG, false));
        }
    }

    /** Whether it has ignored the broker's cancel. */
    boolean isCancelled() {
        return isCancelled;
    }

    boolean isOpen() {
        return isOpen;
    }

    /** Drops the connection without a close handshake, as a killed process does. */
    void hangUp() {
        isOpen = false;
        jobs.consumerLeft(queue);
        held.clear();
        hung.clear();
        List.copyOf(unconfirmed.values()).forEach(jobs::unanswered);
        unconfirmed.clear();
        peer.hangUp();
    }

    /** Lets the broker check the timeouts of this connection. */
    void tick() {
        peer.tick();
    }

    void listen() {
        peer.listen();
    }

    @Override
    public void received(int channel, Method method, SimulatedClient.Content content) {
        if (!isOpen) {
            return;
        }
        if (method instanceof Method.BasicAck ack) {
            Map<Long, Job> answered = answered(ack.deliveryTag(), ack.multiple());
            answered.values().forEach(jobs::confirmed);
            Map<Long, Runnable> confirmed =
                    requests.subMap(ack.multiple() ? 0 : ack.deliveryTag(), true, ack.deliveryTag(), true);
            confirmed.values().forEach(Runnable::run);
            confirmed.clear();
            answered.clear();
        } else if (method instanceof Method.BasicReturn) {
            requests.clear();
        } else if (method instanceof Method.BasicNack nack) {
            requests.remove(nack.deliveryTag());
            Map<Long, Job> answered = answered(nack.deliveryTag(), nack.multiple());
            answered.values().forEach(jobs::unanswered);
            answered.clear();
        } else if (method instanceof Method.BasicDeliver delivery) {
            held.put(delivery.deliveryTag(), jobs.delivered(queue, id, content, delivery.redelivered()));
        } else if (method instanceof Method.BasicCancelOk) {
            send(new Method.ChannelClose(200, "deployment", 0, 0));
        } else if (method instanceof Method.BasicCancel && isBlocked && id % 2 == 0) {
            isCancelled = true; // Like some frameworks, it then idles until the broker closes its channel.
            held.clear();
        } else if (method instanceof Method.BasicCancel
                || method instanceof Method.ChannelClose
                || method instanceof Method.ChannelCloseOk
                || method instanceof Method.ConnectionClose) {
            hangUp();
        }
    }

    private Map<Long, Job> answered(long tag, boolean multiple) {
        return unconfirmed.subMap(multiple ? 0 : tag, true, tag, true);
    }
}

package io.jumpmq.cluster;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Rings;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.queue.dedup.CopyMark;
import io.jumpmq.broker.queue.port.DeliveryRequest.Verb;
import io.jumpmq.broker.request.Receipt;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/**
 * A connection of a {@link KeyedWorkStory}. Its one channel publishes with confirms, and may consume from one queue.
 */
final class WorkClient implements SimulatedClient.Listener {
    private static final int CHANNEL = 1;
    private static final String CONSUMER_TAG = "c";
    private static final FieldTable PROPERTIES =
            FieldTable.of(Map.of("capabilities", FieldTable.of(Map.of("consumer_cancel_notify", true))));

    /** A delivery whose handler runs. If that is the only handler, the client begins no other meanwhile. */
    private record Running(Job job, long endMillis, boolean isOnlyHandler) {}

    /** The queue to which one version of the ring sends a job. */
    private record Route(long epoch, QueueRecord queue) {}

    final ClusteredNode node;
    final int id;

    private final WorkPlan plan;
    private final WorkLedger jobs;
    private final ReplacedLeaderInvariant replaced;
    private final SimulatedClient peer;
    private final NavigableMap<Long, Job> unconfirmed = new TreeMap<>();
    private final NavigableMap<Long, Job> held = new TreeMap<>();

    private final NavigableMap<Long, Running> running = new TreeMap<>();

    /** The deliveries whose handlers hang, while other handlers go on. */
    private final NavigableMap<Long, Job> hung = new TreeMap<>();

    /** The routes of the unconfirmed jobs at the time of their publishing. */
    private final Map<Job, Optional<Route>> routes = new HashMap<>();

    /** What to do when a request is confirmed, by its sequence number. */
    private final NavigableMap<Long, Runnable> requests = new TreeMap<>();

    /** The receipts of its deliveries, by tag. */
    private final NavigableMap<Long, String> receipts = new TreeMap<>();

    /** The copy marks of its deliveries, by tag. Only queues that deduplicate give them out. */
    private final Map<Long, String> copyMarks = new HashMap<>();

    /** The tags of the deliveries for which it has asked for more time. */
    private final Set<Long> extended = new HashSet<>();

    private boolean hasClosedChannel;
    private String queue = "";
    private int prefetch;
    private long published;
    private boolean isSubscribed;
    private boolean isOpen = true;
    private boolean isLeaving;
    private boolean isBlocked;
    private boolean isCancelled;

    WorkClient(ClusteredNode node, int id, WorkPlan plan, WorkLedger jobs, ReplacedLeaderInvariant replaced) {
        this.replaced = replaced;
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
        routes.put(job, routeOf(job));
        peer.publish(
                CHANNEL,
                job.exchange,
                Job.routingKeyOf(job.key, plan),
                job.properties(plan),
                job.name + " ".repeat(job.padding));
    }

    /** Empty unless the job goes straight to a queue of the ring. */
    private Optional<Route> routeOf(Job job) {
        if (job.isShovelled() || !WorkNodes.retirements(node).isEmpty()) {
            return Optional.empty();
        }
        ConsistentHashRouter ring = Rings.require(node.broker().vhost(), RingClient.RING);
        return ring.destinationOf(ring.hashOf(job.message(plan)), 0) instanceof QueueRecord destination
                ? Optional.of(new Route(ring.state().epoch(), destination))
                : Optional.empty();
    }

    /** The job's queue is known if its route has not changed since it was published. */
    private void confirmed(Job job) {
        jobs.confirmed(job);
        Optional<Route> route = routes.remove(job);
        if (route != null && route.isPresent() && route.equals(routeOf(job))) {
            jobs.enqueued(route.get().queue.name(), job);
        }
    }

    int unanswered() {
        return unconfirmed.size();
    }

    WorkClient consume(String from, int limit) {
        queue = from;
        prefetch = limit;
        send(new Method.BasicQos(0, prefetch, false));
        FieldTable arguments = FieldTable.of(Map.of("x-receipts", true));
        send(new Method.BasicConsume(from, CONSUMER_TAG, false, false, false, false, arguments));
        return this;
    }

    /** The queue that it consumes from; empty for a publisher. */
    String queue() {
        return queue;
    }

    /** The job of its oldest unsettled delivery; null if it has none, or has stopped working. */
    Job next() {
        return held.isEmpty() || !hasIdleHandler() ? null : held.firstEntry().getValue();
    }

    private boolean hasIdleHandler() {
        return !isLeaving && !isBlocked && running.values().stream().noneMatch(Running::isOnlyHandler);
    }

    /** Whether its prefetch allows another delivery, and it would begin that at once. */
    boolean hasRoom() {
        return isOpen && isSubscribed && held.isEmpty() && hasIdleHandler() && running.size() + hung.size() < prefetch;
    }

    /** The jobs that wait for a handler, run or hang. */
    Stream<Job> unsettled() {
        return Stream.concat(
                running.values().stream().map(Running::job),
                Stream.concat(held.values().stream(), hung.values().stream()));
    }

    /** Visits the tags and jobs of the deliveries that wait for a handler or run, unless it has stopped working. */
    void forEachInProgress(BiConsumer<Long, Job> visitor) {
        if (!isLeaving && !isCancelled) {
            held.forEach(visitor);
            running.forEach((tag, handler) -> visitor.accept(tag, handler.job));
        }
    }

    Collection<Job> held() {
        return held.values();
    }

    /** The copy mark of its oldest delivery. */
    Optional<String> copyMark() {
        return Optional.ofNullable(copyMarks.get(held.firstKey()));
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

    /** Postpones its oldest delivery or backs off, and then requeues it. A third of the clients acknowledge it instead, as a framework does. */
    void handBack(Verb verb, long millis, Runnable confirmed) {
        Job job = held.firstEntry().getValue();
        jobs.delaying(queue, job, verb == Verb.BACK_OFF, millis);
        request(verb, millis, () -> {
            if (verb == Verb.POSTPONE) {
                jobs.postponed(queue, job);
            }
            confirmed.run();
        });
        if (id % 3 != 0) {
            nack();
        } else {
            ack();
        }
    }

    /** Asks for more time for its oldest delivery. The sender may be another connection. */
    void extend(long millis, WorkClient sender) {
        extended.add(held.firstKey());
        if (extendsThroughSender()) {
            sender.send(Verb.EXTEND, receipts.get(held.firstKey()), millis);
        } else {
            request(Verb.EXTEND, millis, () -> {});
        }
    }

    boolean hasExtended(long tag) {
        return extended.contains(tag);
    }

    /** Two thirds of the clients let another connection send their extensions. */
    boolean extendsThroughSender() {
        return id % 3 != 0;
    }

    /** The receipts of its last deliveries, if the broker has closed its channel. */
    Stream<String> deadReceipts() {
        return hasClosedChannel ? receipts.descendingMap().values().stream().limit(3) : Stream.empty();
    }

    /** Sends a request for another client's delivery, and does not wait for the answer. */
    void send(Verb verb, String receipt, long millis) {
        published++;
        FieldTable headers = FieldTable.of(Map.of("receipt", receipt, "ms", millis));
        peer.publish(CHANNEL, "amq.delivery", verb.text(), MessageProperties.NONE.with(headers), "", false);
    }

    /** Lets the handler of its oldest delivery run until a time. */
    void begin(long endMillis, boolean isOnlyHandler) {
        running.put(held.firstKey(), new Running(held.pollFirstEntry().getValue(), endMillis, isOnlyHandler));
    }

    /** Acknowledges the deliveries whose handlers have ended. */
    void finish(long nowMillis) {
        for (long tag : List.copyOf(running.keySet())) {
            if (running.get(tag).endMillis <= nowMillis) {
                finishLongJob(tag);
            }
        }
    }

    /** Extends its oldest delivery, whose handler then runs until {@link #finishLongJob}. */
    long beginLongJob(long millis, Runnable confirmed) {
        request(Verb.EXTEND, millis, confirmed);
        long tag = held.firstKey();
        extended.add(tag);
        begin(Long.MAX_VALUE, false);
        return tag;
    }

    /** Returns false if it has left or was cancelled meanwhile. */
    boolean finishLongJob(long tag) {
        Running ended = running.remove(tag);
        boolean isWorking = ended != null && !isLeaving && !isCancelled;
        if (isWorking) {
            jobs.processed(queue, ended.job);
            send(new Method.BasicAck(tag, false));
        }
        return isWorking;
    }

    boolean awaitsRequest() {
        return isOpen && !requests.isEmpty();
    }

    private void request(Verb verb, long millis, Runnable confirmed) {
        requests.put(++published, confirmed);
        FieldTable headers = FieldTable.of(Map.of("receipt", receipts.get(held.firstKey()), "ms", millis));
        peer.publish(CHANNEL, "amq.delivery", verb.text(), MessageProperties.NONE.with(headers), "", true);
    }

    /** Requeues all its deliveries with one frame, as a batch listener does. */
    void nackAll() {
        send(new Method.BasicNack(held.lastKey(), true, true));
        running.headMap(held.lastKey()).clear();
        held.clear();
    }

    /** Lets the handler of the oldest delivery hang. If that is the only handler, the client settles nothing more. */
    void hang(boolean isOnlyHandler) {
        hung.put(held.firstKey(), held.pollFirstEntry().getValue());
        isBlocked = isOnlyHandler;
    }

    /** Lets the hanging handlers fail at last. The broker must ignore that if it has taken their deliveries back. */
    void endHangs() {
        if (!isLeaving) {
            hung.keySet().forEach(tag -> send(new Method.BasicNack(tag, false, true)));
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
        running.clear();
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
            answered.values().forEach(this::confirmed);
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
            held.put(
                    delivery.deliveryTag(),
                    jobs.delivered(queue, id, content, delivery.redelivered(), replaced.checkDelivery(node, queue)));
            FieldTable headers = content.properties().headers();
            receipts.put(delivery.deliveryTag(), headers.text(Receipt.HEADER));
            if (headers.has(CopyMark.HEADER)) {
                copyMarks.put(delivery.deliveryTag(), headers.text(CopyMark.HEADER));
            }
        } else if (method instanceof Method.BasicConsumeOk) {
            isSubscribed = true;
        } else if (method instanceof Method.BasicCancelOk) {
            send(new Method.ChannelClose(200, "deployment", 0, 0));
        } else if (method instanceof Method.BasicCancel && isBlocked && id % 2 == 0) {
            isCancelled = true; // Like some frameworks, it then idles until the broker closes its channel.
            held.clear();
        } else if (method instanceof Method.BasicCancel
                || method instanceof Method.ChannelClose
                || method instanceof Method.ChannelCloseOk
                || method instanceof Method.ConnectionClose) {
            hasClosedChannel = method instanceof Method.ChannelClose || method instanceof Method.ChannelCloseOk;
            hangUp();
        }
    }

    @Override
    public String toString() {
        return "client " + id + " on " + node.name() + (hasRoom() ? " has room and" : "") + " holds "
                + unsettled().toList();
    }

    private Map<Long, Job> answered(long tag, boolean multiple) {
        return unconfirmed.subMap(multiple ? 0 : tag, true, tag, true);
    }
}

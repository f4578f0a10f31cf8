package io.jumpmq.broker.queue;

import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.backlog.QueueOutput;
import io.jumpmq.broker.queue.backlog.UnusedReason;
import io.jumpmq.broker.queue.consumer.ConsumerEndpoint;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.log.MessageLog;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.port.ConsumeOutcome;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stats.QueueCounters;
import io.jumpmq.broker.queue.stored.DeathReason;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.stored.Priorities;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Drives the production {@link MessageQueue} through {@link QueueSubject} and records its outputs, so that a test can
 * compare it with a reference model.
 */
final class RealQueue implements QueueSubject, ConsumerEndpoint, QueueOutput, MessageLog {
    private final MessageQueue queue;
    private final List<String> events = new ArrayList<>();
    private final IdentityHashMap<Message, Integer> ids = new IdentityHashMap<>();
    private final Map<Long, Integer> positions = new HashMap<>();
    private final Map<Integer, Delivery> deliveries = new HashMap<>();
    private final RecordingTarget target = new RecordingTarget(this::deadLetter);
    private final Map<Integer, QueueEntry> dead = new HashMap<>();
    private final Map<Integer, QueueConsumer> consumers = new HashMap<>();
    private final List<QueueConsumer> present = new ArrayList<>();

    RealQueue(QueueSettings settings, long now) {
        queue = new MessageQueue("q", settings, this, this, now);
    }

    @Override
    public void publish(int id, Mail mail, Message message, long now) {
        ids.put(message, id);
        queue.publish(message, new RecordingTicket(id + " ", events), now);
    }

    @Override
    public void get(boolean noAck, long now) {
        Delivery delivery = queue.get(noAck, now);
        events.add("got " + (delivery == null ? "nothing" : told(delivery)));
    }

    @Override
    public void acknowledge(int id, long now) {
        delivered(List.of(id)).forEach(delivery -> queue.acknowledge(delivery, now));
    }

    @Override
    public void reject(int id, long now) {
        delivered(List.of(id)).forEach(delivery -> queue.settle(Settlement.REJECT, List.of(delivery), now));
    }

    @Override
    public void requeue(List<Integer> requeued, long now) {
        queue.settle(Settlement.REQUEUE, delivered(requeued), now);
    }

    @Override
    public void deadLettered(int id) {
        target.confirm(known(dead.get(id)), 0);
    }

    @Override
    public void durable(long position) {
        queue.durable(position);
    }

    @Override
    public void add(int consumer, Terms terms, long now) {
        QueueConsumer added = new QueueConsumer(
                this,
                Integer.toString(consumer),
                terms.noAck(),
                terms.exclusive(),
                terms.prefetch(),
                terms.limited(),
                terms.priority());
        consumers.put(consumer, added);
        ConsumeOutcome expected = queue.check(added);
        ConsumeOutcome outcome = queue.add(added, now);
        if (outcome != expected) {
            throw new AssertionError("checked as " + expected + " but is " + outcome);
        }
        if (outcome == ConsumeOutcome.ACCEPTED) {
            present.add(added);
        }
        events.add("add c" + consumer + " " + outcome);
    }

    @Override
    public void cancel(int consumer, long now) {
        present.remove(consumer(consumer));
        queue.remove(consumer(consumer), now);
    }

    @Override
    public void close(List<Integer> leaving, List<Integer> returned, long now) {
        leaving.forEach(number -> present.remove(consumer(number)));
        queue.remove(leaving.stream().map(this::consumer).toList(), delivered(returned), now);
    }

    @Override
    public void written(int consumer, int bytes, long now) {
        queue.written(consumer(consumer), bytes, now);
    }

    @Override
    public void credit(int consumer, int count, boolean drain, long now) {
        queue.credit(consumer(consumer), count, drain, now);
    }

    @Override
    public void limit(int consumer, boolean limited, long now) {
        queue.requireCredit(consumer(consumer), limited, now);
    }

    @Override
    public void update(QueueSettings settings, long now) {
        queue.update(settings, now);
    }

    @Override
    public void purge() {
        events.add("purged " + queue.purge());
    }

    @Override
    public void delete() {
        queue.delete();
    }

    @Override
    public void touch(long now) {
        queue.touch(now);
    }

    @Override
    public void tick(long now) {
        queue.tick(now);
    }

    @Override
    public List<String> heard() {
        List<String> heard = List.copyOf(events);
        events.clear();
        return heard;
    }

    @Override
    public String summary() {
        QueueCounters counters = queue.counters();
        QueueConsumer active = queue.activeConsumer();
        return "ready " + queue.ready() + "/" + queue.figures().readyBytes() + " unacked " + queue.unacknowledged()
                + "/"
                + queue.figures().unacknowledgedBytes() + " persistent "
                + queue.figures().persistent() + "/" + queue.figures().persistentBytes()
                + " consumers "
                + present.stream()
                        .map(consumer -> consumer.tag() + ":" + consumer.unacknowledged())
                        .toList()
                + (present.size() == queue.figures().consumers() ? "" : " miscounted") + " active "
                + (active == null ? "none" : active.tag()) + " deadline " + queue.nextDeadline()
                + " published " + counters.published() + " refused " + counters.refused() + " delivered "
                + counters.delivered() + "+" + counters.deliveredNoAck() + " got " + counters.got() + "+"
                + counters.gotNoAck() + "+" + counters.getEmpty() + " redelivered " + counters.redelivered()
                + " acknowledged " + counters.acknowledged() + " expired " + counters.deaths(DeathReason.EXPIRED)
                + " maxlen " + counters.deaths(DeathReason.MAXLEN)
                + " rejected " + counters.deaths(DeathReason.REJECTED) + " returned too often "
                + counters.deaths(DeathReason.DELIVERY_LIMIT);
    }

    // The queue's outputs.

    @Override
    public void deliver(QueueConsumer consumer, Delivery delivery) {
        events.add("c" + consumer.tag() + " gets " + told(delivery));
    }

    @Override
    public void cancelled(QueueConsumer consumer) {
        present.remove(consumer);
        events.add("c" + consumer.tag() + " cancelled");
    }

    @Override
    public void wantsCredit(QueueConsumer consumer) {
        events.add("c" + consumer.tag() + " wants");
    }

    @Override
    public void creditReturned(QueueConsumer consumer, int count) {
        events.add("c" + consumer.tag() + " returns " + count);
    }

    @Override
    public Route route(QueueEntry entry) {
        return target.route(entry);
    }

    private void deadLetter(QueueEntry entry) {
        DeathReason reason = entry.death();
        dead.put(id(entry.message()), entry);
        events.add("dead " + told(entry) + " " + reason);
    }

    @Override
    public void unused(UnusedReason reason) {
        events.add("unused " + reason);
    }

    @Override
    public boolean append(QueueEntry entry, boolean persistent) {
        positions.put(entry.position(), id(entry.message()));
        events.add("append " + told(entry) + "@" + entry.position());
        return entry.position() % 4 == 0;
    }

    @Override
    public void delete(long position) {
        events.add("delete " + known(positions.remove(position)));
    }

    @Override
    public void deleteAll(long first, long last) {
        throw new AssertionError("nothing is stored");
    }

    @Override
    public void returned(QueueEntry entry) {
        // Not recorded: the reference model has no matching event to compare it with.
    }

    @Override
    public void annotated(QueueEntry entry, boolean persistent) {
        throw new AssertionError("nobody has noted anything");
    }

    @Override
    public void died(QueueEntry entry, DeathReason reason) {
        events.add("died " + id(entry.message()));
    }

    @Override
    public void deleteQueue() {
        events.add("delete all");
    }

    @Override
    public void read(long from, int maxMessages, int maxBytes, Receiver<LogListener.Loaded> receiver) {
        throw new AssertionError("no origin resumes");
    }

    @Override
    public void recover(QueueSettings settings, Receiver<LogListener.Recovered> receiver) {
        throw new AssertionError("only a change of the key lists the log");
    }

    @Override
    public void whenSafe(Runnable action) {
        throw new AssertionError("the queue has no replicas");
    }

    @Override
    public boolean loads() {
        return false;
    }

    @Override
    public void load(long from, Priorities priorities, int maxMessages, int maxBytes, int ticket) {
        throw new AssertionError("nothing is stored");
    }

    @Override
    public void load(long[] positions, int maxBytes, int ticket) {
        throw new AssertionError("the queue is not elastic");
    }

    @Override
    public void saveTable(byte[] table) {
        throw new AssertionError("the queue is not elastic");
    }

    private int id(Message message) {
        Integer id = ids.get(message);
        if (id == null) {
            throw new AssertionError("the queue made up a message");
        }
        return id;
    }

    private String told(QueueEntry entry) {
        int id = id(entry.message());
        return id + (entry.redelivered() ? " again " : " ") + entry.deliveryCount();
    }

    private String told(Delivery delivery) {
        int id = id(delivery.message());
        deliveries.put(id, delivery);
        return id + (delivery.redelivered() ? " again " : " ") + delivery.deliveryCount();
    }

    /**
     * The last delivery of each message. A message that died undelivered is left out, since no channel could settle it.
     */
    private List<Delivery> delivered(List<Integer> wanted) {
        return wanted.stream().map(deliveries::get).filter(Objects::nonNull).toList();
    }

    private QueueConsumer consumer(int number) {
        return known(consumers.get(number));
    }

    private static <T> T known(@Nullable T thing) {
        if (thing == null) {
            throw new AssertionError("the model knows what the queue never showed");
        }
        return thing;
    }
}

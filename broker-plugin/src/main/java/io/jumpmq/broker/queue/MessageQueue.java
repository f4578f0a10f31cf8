package io.jumpmq.broker.queue;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.QueueSettings.Overflow;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One queue: messages come in, wait their turn, go to consumers, and are gone when they are acknowledged. Deterministic
 * and single-threaded: it is handed the time and answers with calls on its ports ({@link ConsumerEndpoint},
 * {@link QueueOutput}, {@link MessageLog}, {@link PublishTicket}), which must not call it back before its own call ends.
 * All of it belongs to the queue's loop.
 *
 * <p>Between two calls one of these holds: no message is ready, or no consumer has room. Each call restores it before it
 * returns, so a message that arrives at an idle consumer passes straight through.
 *
 * <p>The rules are those of RabbitMQ 3.10's classic queues (rabbit_amqqueue_process, rabbit_queue_consumers,
 * rabbit_priority_queue), seen from outside. On purpose otherwise: a message that has expired is never delivered, even if
 * no timer told the queue; a single active consumer's successor starts without a further event; and a quorum queue, too,
 * puts a requeued message back to its place. A quorum queue has the priorities of RabbitMQ 4.2: see {@link Backlog} for those of
 * messages, {@link SingleActiveDispatcher} for those of consumers.
 *
 * <p>Times are milliseconds since the epoch.
 */
public final class MessageQueue {
    private final String name;
    private final QueueOutput output;
    private final QueueCounters counters = new QueueCounters();
    private final UnackedMessages unacked = new UnackedMessages();
    private final QueueStorage storage;
    private final DeadLettering deadLetters;
    private final Backlog ready;
    private final BacklogHead head;
    private final Consumers consumers;
    private final Deliveries deliveries;
    private final Lease lease;
    private final QueueStatistics statistics;

    private QueueSettings settings;
    private long nextPosition;

    /** Whether it was deleted or abandoned. */
    private boolean isClosed;

    /**
     * A queue without messages or consumers.
     *
     * @param log where its messages are kept if they are persistent, or if memory is short
     */
    public MessageQueue(String name, QueueSettings settings, QueueOutput output, MessageLog log, long nowMillis) {
        this.name = name;
        this.output = output;
        this.settings = settings;
        this.storage = new QueueStorage(settings, log, output);
        this.deadLetters = new DeadLettering(output, storage, counters);
        this.ready = new Backlog(settings, storage);
        this.head = new BacklogHead(settings, ready, unacked, deadLetters, storage, output);
        this.consumers = new Consumers(settings.singleActiveConsumer(), settings.quorum());
        this.deliveries = new Deliveries(ready, head, unacked, consumers, deadLetters, storage, counters);
        this.lease = new Lease(consumers);
        this.statistics = new QueueStatistics(ready, unacked, consumers, deadLetters, storage, counters);
        deadLetters.adopt(settings);
        lease.adopt(settings, nowMillis);
    }

    // Messages in.

    /**
     * Takes a message, or refuses it if the queue is deleted, or full and its rule is to refuse.
     *
     * @param ticket receives the answer; null if the publisher wants none
     */
    public void publish(Message message, @Nullable PublishTicket ticket, long nowMillis) {
        publish(message, null, false, ticket, nowMillis);
    }

    /**
     * The same, for a publish that its origin may send again. Returns whether the message was taken.
     *
     * @param redelivered whether an earlier leader may have delivered it
     */
    public boolean publish(
            Message message,
            @Nullable Stamp stamp,
            boolean redelivered,
            @Nullable PublishTicket ticket,
            long nowMillis) {
        if (isClosed || wouldOverflow(message)) {
            refuse(message, ticket, nowMillis);
            return false;
        }
        counters.published++;
        QueueEntry entry = newEntry(message, stamp, nowMillis);
        if (redelivered) {
            entry.markPossiblyAcquired();
            ready.markSeen(entry);
        }
        QueueConsumer consumer = ready.count() == 0 ? consumers.next(entry) : null;
        if (consumer != null) {
            if (consumer.noAck()) {
                PublishTicket.accept(ticket); // It leaves in this moment: nothing to store.
            } else {
                storage.store(entry, ticket);
            }
            ready.passed(entry);
            deliveries.deliver(consumer, entry);
        } else if (head.limits().forbidWaiting() && settings.deadLetterExchange() == null && !output.isReplicated()) {
            PublishTicket.accept(ticket); // It had to be delivered at once or not at all: nothing to store either.
            deadLetters.die(entry, DeathReason.EXPIRED);
        } else {
            storage.store(entry, ticket);
            storage.countHeaders(entry);
            ready.append(entry);
            head.dropOverflow();
            head.dropExpired(nowMillis);
            deliveries.readAhead(false);
        }
        return true;
    }

    private QueueEntry newEntry(Message message, @Nullable Stamp stamp, long nowMillis) {
        long expiresAtMillis = head.limits().expiry(message, nowMillis);
        return QueueEntry.of(
                message, nextPosition++, expiresAtMillis, message.header().priority(), stamp);
    }

    /** Under {@code at-least-once}, dead messages count until their dead letters are safe, as in RabbitMQ. */
    private boolean wouldOverflow(Message message) {
        int dead = settings.deadLettersAtLeastOnce() ? 1 : 0;
        return head.limits()
                .requireRefusal(
                        ready.count() + dead * deadLetters.count() + 1L,
                        ready.bytes() + dead * deadLetters.bytes() + message.bodyBytes());
    }

    private void refuse(Message message, @Nullable PublishTicket ticket, long nowMillis) {
        if (!isClosed) {
            counters.refused++;
            if (settings.overflow() == Overflow.REJECT_PUBLISH_DLX) {
                deadLetters.refused(newEntry(message, null, nowMillis)); // A stamp would say that it was taken.
            } else if (ticket == null) {
                output.dropped(DeathReason.MAXLEN);
            }
        }
        if (ticket != null) {
            ticket.refused();
        }
    }

    /** New messages get no lower position than this. */
    public void publishFrom(long position) {
        nextPosition = Math.max(nextPosition, position);
    }

    /** The position that the next message gets. */
    public long nextPosition() {
        return nextPosition;
    }

    // Messages out.

    /**
     * Fetches one message, whatever consumers there are.
     *
     * @param noAck it counts as acknowledged with this; else it stays until it is settled
     * @return null if none is ready; {@link #awaitsLoad} tells whether one will be
     */
    public @Nullable Delivery get(boolean noAck, long nowMillis) {
        lease.renew(nowMillis);
        return deliveries.get(noAck, nowMillis);
    }

    /** As {@link #settle}, for one acknowledgement. */
    public void acknowledge(Delivery delivery, long nowMillis) {
        deliveries.acknowledge(delivery, nowMillis);
    }

    /** Settles deliveries, in the queue's order where that matters. Those that are not outstanding are ignored. */
    public void settle(Settlement how, List<Delivery> settled, long nowMillis) {
        switch (how) {
            case ACK -> settled.forEach(delivery -> deliveries.acknowledge(delivery, nowMillis));
            case REJECT -> deliveries.reject(settled, nowMillis);
            case REQUEUE, RELEASE -> deliveries.requeue(settled, how == Settlement.REQUEUE, deliveryLimit(), nowMillis);
            case DEFER -> settled.forEach(delivery -> deliveries.defer(delivery, nowMillis));
        }
    }

    private long deliveryLimit() {
        return settings.quorum() ? settings.deliveryLimit().orElse(output.defaultDeliveryLimit()) : Long.MAX_VALUE;
    }

    /** Gives an outstanding delivery a new header, before its consumer returns it. */
    public void annotate(Delivery delivery, MessageHeader header) {
        deliveries.annotate(delivery, header);
    }

    /** The dead letter that {@link QueueOutput#deadLetter} was given is safe, or had nowhere to go. */
    public void deadLettered(QueueEntry entry) {
        if (!isClosed) {
            deadLetters.delivered(entry);
        }
    }

    /** The dead letter did not arrive, and is to be sent again after a while. */
    public void deadLetterFailed(QueueEntry entry, long nowMillis) {
        if (!isClosed) {
            deadLetters.failed(entry, nowMillis);
        }
    }

    /** Drops all ready and dead messages, and returns their number. Unacknowledged ones stay. */
    public int purge() {
        int count = ready.count() + deadLetters.count();
        boolean hasMoreInLog = storage.hasMoreInLog();
        deadLetters.clear(storage::discard);
        ready.clear(storage::discard);
        if (hasMoreInLog) {
            storage.deleteAll(nextPosition, unacked.positions());
        }
        consumers.endDrains(false);
        return count;
    }

    // Consumers.

    /** What {@link #add} would answer now; for callers that must say so before the first delivery. */
    public ConsumeOutcome check(QueueConsumer consumer) {
        if (isClosed) {
            return ConsumeOutcome.QUEUE_DELETED;
        }
        return consumers.mayJoin(consumer) ? ConsumeOutcome.ACCEPTED : ConsumeOutcome.EXCLUSIVE_USE;
    }

    /** Adds a consumer and starts to serve it, unless exclusive use forbids that. */
    public ConsumeOutcome add(QueueConsumer consumer, long nowMillis) {
        ConsumeOutcome outcome = join(consumer, nowMillis);
        if (outcome == ConsumeOutcome.ACCEPTED) {
            deliveries.deliverReady(nowMillis);
        }
        return outcome;
    }

    /**
     * Stops serving a consumer, if it is one of this queue's. Its channel can still settle what it holds; a single active consumer's
     * successor waits for that, {@value Consumers#CANCELLED_WAIT_MILLIS} ms at most.
     */
    public void remove(QueueConsumer consumer, long nowMillis) {
        if (consumers.remove(List.of(consumer), false, nowMillis)) {
            consumersLeft(nowMillis);
        }
    }

    /** A channel closes: see {@link QueuePort#close}. Consumers that are not this queue's are ignored. */
    public void remove(List<QueueConsumer> leaving, List<Delivery> unacknowledged, long nowMillis) {
        boolean any = consumers.remove(leaving, true, nowMillis);
        settle(Settlement.REQUEUE, unacknowledged, nowMillis);
        if (any) {
            consumersLeft(nowMillis);
        }
    }

    /** Removes all consumers without notice, and releases all outstanding deliveries. */
    public void dismissConsumers(long nowMillis) {
        consumers.removeAll();
        settle(Settlement.RELEASE, unacked.deliveries(), nowMillis);
        lease.renew(nowMillis);
    }

    private void consumersLeft(long nowMillis) {
        deliveries.deliverReady(nowMillis); // To a single active consumer's successor.
        lease.renew(nowMillis);
        if (consumers.count() == 0 && settings.autoDelete()) {
            output.unused(UnusedReason.LAST_CONSUMER_GONE);
        }
    }

    /** The connection has written so much of what was delivered to the consumer, in bytes of the messages' footprints. */
    public void written(QueueConsumer consumer, int bytes, long nowMillis) {
        consumer.windowBytes += bytes;
        consumers.resume(consumer);
        deliveries.deliverReady(nowMillis);
    }

    /** See {@link QueuePort#credit}. */
    public void credit(QueueConsumer consumer, int count, boolean drain, long nowMillis) {
        consumer.wantsCredit = false;
        consumer.credit += count;
        consumers.resume(consumer);
        if (drain) {
            consumers.drain(consumer);
        }
        deliveries.deliverReady(nowMillis);
    }

    /** From now on a consumer needs credit for each delivery, or no longer does. */
    public void requireCredit(QueueConsumer consumer, boolean required, long nowMillis) {
        consumer.needsCredit = required;
        if (!required) {
            credit(consumer, 0, false, nowMillis);
        }
    }

    // Resumption. These calls deliver nothing, so that several take effect together; a tick must follow them.

    /** As {@link #add}. */
    public ConsumeOutcome join(QueueConsumer consumer, long nowMillis) {
        ConsumeOutcome outcome = check(consumer);
        if (outcome == ConsumeOutcome.ACCEPTED) {
            consumers.add(consumer);
            lease.renew(nowMillis);
        }
        return outcome;
    }

    /** Serves a {@linkplain QueueConsumer#suspend suspended} consumer through another endpoint. It keeps its place. */
    public void reattach(QueueConsumer consumer, ConsumerEndpoint endpoint, boolean needsCredit) {
        consumer.reattach(endpoint, needsCredit);
        consumers.resume(consumer);
    }

    /**
     * Turns a ready message into an outstanding delivery, because an earlier leader has delivered it.
     *
     * @param stored the message, as read from the log
     * @param consumer whose prefetch limit it counts against, if any
     * @return the attempt by which to settle it; {@link Resumed#REFUSED} if it is not ready
     */
    public int claim(LogListener.Stored stored, @Nullable QueueConsumer consumer) {
        return deliveries.claim(stored, consumer);
    }

    /** As {@link #claim}, for a delivery of this queue that is still outstanding. Its old attempt becomes invalid. */
    public int keep(Delivery delivery, @Nullable QueueConsumer consumer) {
        return deliveries.keep(delivery, consumer);
    }

    // The queue as a whole.

    /**
     * Follows new settings: a policy has changed. Messages that are in the queue keep their time to live.
     *
     * @throws IllegalArgumentException if something differs that is fixed when a queue is declared
     */
    public void update(QueueSettings next, long nowMillis) {
        if (settings.durable() != next.durable()
                || settings.autoDelete() != next.autoDelete()
                || settings.quorum() != next.quorum()
                || settings.maxPriority() != next.maxPriority()
                || settings.singleActiveConsumer() != next.singleActiveConsumer()) {
            throw new IllegalArgumentException(
                    "these settings of " + this + " cannot change: from " + settings + " to " + next);
        }
        settings = next;
        if (!isClosed) {
            head.adopt(next);
            deadLetters.adopt(next);
            lease.adopt(next, nowMillis);
            head.dropOverflow();
            head.dropExpired(nowMillis);
        }
    }

    /** Deletes the queue with its consumers, and returns how many messages it dropped. Later calls have no effect. */
    public long delete() {
        if (isClosed) {
            return 0;
        }
        deadLetters.flush();
        long dropped = statistics.messages();
        close();
        storage.deleteQueue();
        for (QueueConsumer consumer : consumers.removeAll()) {
            consumer.endpoint().cancelled(consumer);
        }
        return dropped;
    }

    /** Forgets all messages and consumers, and leaves the log as it is. Publishers that wait are {@linkplain PublishTicket#abandoned told}. */
    public void abandon() {
        close();
        storage.abandon();
        consumers.removeAll();
    }

    private void close() {
        isClosed = true;
        lease.cancel();
        ready.clear(entry -> {});
        deadLetters.clear(entry -> {});
        unacked.clear();
    }

    /** The queue was declared again: it is in use. */
    public void touch(long nowMillis) {
        lease.renew(nowMillis);
    }

    /** Whether the reason that {@link QueueOutput#unused} was given still holds. */
    public boolean isUnused(UnusedReason reason) {
        return consumers.count() == 0 && !isClosed && (reason != UnusedReason.EXPIRED || lease.hasExpired());
    }

    /** Does what is due. To be called at {@link #nextDeadline}, or later. */
    public void tick(long nowMillis) {
        ready.resume();
        head.dropOverflow();
        head.dropExpired(nowMillis);
        if (lease.expire(nowMillis)) {
            output.unused(UnusedReason.EXPIRED);
        }
        deadLetters.tick(nowMillis);
        consumers.tick(nowMillis);
        deliveries.deliverReady(nowMillis);
    }

    /** When {@link #tick} has something to do; {@link Long#MAX_VALUE}: never. Any call may change it. */
    public long nextDeadline() {
        return Math.min(
                Math.min(lease.endMillis(), consumers.awaitedUntilMillis()),
                Math.min(deadLetters.retryAtMillis(), head.nextExpiryMillis()));
    }

    // The log.

    /** The log has these messages from before this queue began. To be called before anything is published. */
    public void recover(LogListener.Recovered recovered) {
        if (recovered.last() >= 0) {
            publishFrom(recovered.last() + 1);
            ready.recover(recovered);
        }
        deadLetters.recover(recovered.dead());
    }

    /** Everything up to and including this position is durable. */
    public void durable(long position) {
        storage.durable(position);
    }

    /** Takes the answer to a {@link MessageLog#load}. */
    public void loaded(LogListener.Loaded loaded, long nowMillis) {
        if (isClosed) {
            return;
        } else if (loaded.ticket() == PagedSequence.DEAD) {
            deadLetters.loaded(loaded);
        } else {
            ready.loaded(loaded);
        }
        head.dropOverflow();
        deliveries.deliverReady(nowMillis);
    }

    /** See {@link QueueLeader#logEverything}. */
    public void logEverything(boolean on) {
        storage.setLogsEverything(on);
        if (on) {
            List<QueueEntry> held = new ArrayList<>();
            ready.forEachHeld(held::add);
            unacked.entries().forEach(held::add);
            deadLetters.forEachHeld(held::add);
            held.sort(Comparator.comparingLong(QueueEntry::position));
            held.forEach(storage::log);
        }
    }

    /**
     * The position up to which messages may have been delivered, for the queue that runs on this log next. A queue with priorities
     * does not deliver by position, so it also notes in the log which later messages have come back.
     */
    public long noteSeen() {
        return ready.noteSeen(unacked.count() > 0, nextPosition);
    }

    /** Whether, since the last call, messages came back, or died and are kept: only now can these be paged out. */
    public boolean takeMayPageOut() {
        return storage.takeMayPageOut();
    }

    /** Pages out the end of the queue, until about so much is in memory. Has no effect if the log cannot load. */
    public void pageOut(long keepBytes) {
        if (storage.log().loads() && !isClosed) {
            deadLetters.pageOut(keepBytes);
            ready.pageOut(keepBytes);
        }
    }

    /**
     * Whether the next message is paged out and can be loaded; if so, {@link #loaded} follows. If not, {@link #get} finds it at this
     * time, or none is there.
     *
     * @param accumulates whether the caller may hold any number of messages; then the load waits until memory can be reserved
     */
    public boolean awaitsLoad(boolean accumulates, long nowMillis) {
        return head.awaitsLoad(accumulates, nowMillis);
    }

    /** Whether a load of the next message is in flight. */
    public boolean isLoading() {
        return ready.next().isHeadComing();
    }

    // Its state.

    public QueueSettings settings() {
        return settings;
    }

    /** How many messages wait to be delivered. */
    public int ready() {
        return ready.count();
    }

    /** How many messages wait to be settled. */
    public int unacknowledged() {
        return unacked.count();
    }

    /** The size of the bodies in memory. */
    public long heldBytes() {
        return statistics.heldBytes();
    }

    /** The single active or the exclusive consumer, if there is one. */
    public @Nullable QueueConsumer activeConsumer() {
        return consumers.active();
    }

    public QueueCounters counters() {
        return counters;
    }

    public QueueStatistics statistics() {
        return statistics;
    }

    /** Any thread; the values may be a moment old. */
    public QueueFigures figures() {
        return statistics.figures();
    }

    public QueueStat stat() {
        return statistics.stat(nextPosition);
    }

    @Override
    public String toString() {
        return "queue '" + name + "'";
    }
}

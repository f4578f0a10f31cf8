package io.jumpmq.broker.queue;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.QueueSettings.Overflow;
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
    private static final long NEVER = QueueEntry.NEVER;

    /** The memory that the log's index needs for a paged-out message, and in addition for a dead one. */
    private static final int INDEX_BYTES = 16;

    private static final int DEAD_INDEX_BYTES = 112;

    private final String name;
    private final QueueOutput output;
    private final MessageLog log;
    private final QueueCounters counters = new QueueCounters();
    private final QueueStorage storage;
    private final DeadLettering deadLetters;

    private QueueSettings settings;
    private QueueLimits limits;

    private final Backlog ready;
    private long nextPosition;

    private final UnackedMessages unacked = new UnackedMessages();

    /** Whether messages have been requeued, or wait as dead letters, since {@link #takeMayPageOut}. */
    private boolean mayPageOut;

    private final Consumers consumers;

    /** When {@code x-expires} has passed if nothing happens before. */
    private long unusedAtMillis;

    private boolean deleted;

    /**
     * A queue without messages or consumers.
     *
     * @param name for people
     * @param log where its messages are kept if they are persistent, or if memory is short
     */
    public MessageQueue(String name, QueueSettings settings, QueueOutput output, MessageLog log, long nowMillis) {
        this.name = name;
        this.output = output;
        this.log = log;
        this.storage = new QueueStorage(settings, log, output);
        this.deadLetters = new DeadLettering(output, storage, counters);
        this.ready = new Backlog(settings, storage);
        this.consumers = new Consumers(settings.singleActiveConsumer(), settings.quorum());
        this.settings = settings;
        this.limits = new QueueLimits(settings);
        deadLetters.adopt(settings);
        renewLease(nowMillis);
    }

    // Messages in.

    /**
     * Takes a message, or refuses it if the queue is deleted, or full and its rule is to refuse.
     *
     * @param ticket told which, and when; null if the publisher does not want to know
     */
    public void publish(Message message, @Nullable PublishTicket ticket, long nowMillis) {
        if (deleted) {
            if (ticket != null) {
                ticket.refused();
            }
            return;
        }
        long position = nextPosition;
        QueueEntry entry = newEntry(message, position, limits.expiry(message, nowMillis));
        if (wouldOverflow(entry)) {
            refuse(entry, ticket);
            return;
        }
        counters.published++;
        take(entry, ticket, nowMillis);
    }

    /** A message that was published after all others is delivered, or waits. */
    private void take(QueueEntry entry, @Nullable PublishTicket ticket, long nowMillis) {
        nextPosition = entry.position() + 1;
        QueueConsumer consumer = ready.count() == 0 ? consumers.next(entry) : null;
        if (consumer != null) {
            if (consumer.noAck()) {
                PublishTicket.accept(ticket); // It leaves in this moment: nothing to store.
            } else {
                storage.store(entry, ticket);
            }
            ready.passed(entry);
            deliver(consumer, entry);
        } else if (limits.forbidWaiting()
                && entry.expiresAtMillis() <= nowMillis
                && settings.deadLetterExchange() == null) {
            PublishTicket.accept(ticket); // It had to be delivered at once or not at all: nothing to store either.
            die(entry, DeathReason.EXPIRED);
        } else {
            storage.store(entry, ticket);
            storage.countHeaders(entry);
            ready.append(entry);
            dropOverflow();
            dropExpired(nowMillis);
            readAhead(false);
        }
    }

    /** The log says that everything up to and including this position is durable. */
    public void durable(long position) {
        storage.durable(position);
    }

    // Messages out.

    /**
     * Fetches one message, whatever consumers there are.
     *
     * @param noAck it counts as acknowledged with this; else it stays until it is acknowledged, rejected or requeued
     * @return null if none is ready; {@link #awaitsLoad} tells whether one will be
     */
    public @Nullable Delivery get(boolean noAck, long nowMillis) {
        renewLease(nowMillis);
        if (headToDeliver(nowMillis) == null) {
            counters.getEmpty++;
            return null;
        }
        QueueEntry entry = ready.take();
        ready.markSeen(entry);
        countIfRedelivered(entry);
        if (noAck) {
            counters.gotNoAck++;
            storage.forget(entry);
            return handedOut(entry, 0);
        }
        counters.got++;
        return handedOut(entry, hold(entry, null));
    }

    /** Lets a delivered message go for good. Nothing happens if it is not waiting for that. */
    public void acknowledge(Delivery delivery, long nowMillis) {
        QueueEntry entry = taken(delivery);
        if (entry != null) {
            counters.acknowledged++;
            consumers.resume(release(entry));
            storage.forget(entry);
            deliverReady(nowMillis);
        }
    }

    /** Frees the consumer's prefetch slot of a delivered message, which stays unacknowledged: {@link Settlement#DEFER}. */
    public void defer(Delivery delivery, long nowMillis) {
        QueueEntry entry = unacked.get(delivery.position(), delivery.attempt());
        if (entry != null) {
            consumers.resume(release(entry));
            deliverReady(nowMillis);
        }
    }

    /** Dead-letters or drops a delivered message. Nothing happens if it is not waiting to be acknowledged. */
    public void reject(Delivery delivery, long nowMillis) {
        QueueEntry entry = taken(delivery);
        if (entry != null) {
            consumers.resume(release(entry));
            die(entry, DeathReason.REJECTED);
            deliverReady(nowMillis);
        }
    }

    /** As {@link #reject(Delivery, long)}, for several that are rejected together: the first in the queue dies first. */
    public void reject(List<Delivery> deliveries, long nowMillis) {
        deliveries.stream()
                .sorted(Comparator.comparingLong(Delivery::position))
                .forEach(delivery -> reject(delivery, nowMillis));
    }

    /**
     * A consumer notes something on a message that it is about to give back: from then on, it has this header. Nothing happens if it is
     * not waiting to be acknowledged.
     */
    public void annotate(Delivery delivery, MessageHeader header) {
        QueueEntry entry = unacked.get(delivery.position(), delivery.attempt());
        if (entry != null) {
            storage.annotate(entry, header);
        }
    }

    /** As {@link #requeue(List, long)}, for one. */
    public void requeue(Delivery delivery, long nowMillis) {
        requeue(List.of(delivery), nowMillis);
    }

    /**
     * Puts delivered messages back to their places, to be delivered again when all are there: the first in the queue first,
     * whatever the order they come back in. Those that do not wait to be acknowledged are left out.
     */
    public void requeue(List<Delivery> deliveries, long nowMillis) {
        takeBack(deliveries, true, nowMillis);
    }

    /** As {@link #requeue(List, long)}, of deliveries that do not count. */
    public void release(List<Delivery> deliveries, long nowMillis) {
        takeBack(deliveries, false, nowMillis);
    }

    private void takeBack(List<Delivery> deliveries, boolean failed, long nowMillis) {
        for (Delivery delivery : deliveries) {
            QueueEntry entry = taken(delivery);
            if (entry != null) {
                consumers.resume(release(entry));
                takeBack(entry, failed);
                mayPageOut = true;
            }
        }
        dropOverflow();
        deliverReady(nowMillis);
    }

    /**
     * The dead letter that {@link QueueOutput#deadLetter} was given is safe, or had nowhere to go: the original may be
     * forgotten.
     */
    public void deadLettered(QueueEntry entry) {
        if (!deleted) {
            deadLetters.delivered(entry);
        }
    }

    /** The dead letter did not arrive, and is to be sent again after a while. */
    public void deadLetterFailed(QueueEntry entry, long nowMillis) {
        if (!deleted) {
            deadLetters.failed(entry, nowMillis);
            mayPageOut = true;
        }
    }

    /**
     * Drops all messages that are ready, and those that died and are kept; those delivered and not acknowledged stay.
     *
     * @return how many
     */
    public int purge() {
        int count = ready.count() + deadLetters.count();
        boolean hasMoreInLog = storage.hasMoreInLog();
        deadLetters.clear(storage::forget);
        ready.clear(storage::forget);
        if (hasMoreInLog) {
            storage.deleteAll(nextPosition, unacked.positions());
        }
        consumers.endDrains(false);
        return count;
    }

    /** What is published gets no lower position than this. */
    public void publishFrom(long position) {
        nextPosition = Math.max(nextPosition, position);
    }

    /** The position that the next message gets. */
    public long nextPosition() {
        return nextPosition;
    }

    // Consumers.

    /** What {@link #add} would answer now; for those who have to say so before the first delivery. */
    public ConsumeOutcome check(QueueConsumer consumer) {
        if (deleted) {
            return ConsumeOutcome.QUEUE_DELETED;
        }
        return consumers.mayJoin(consumer) ? ConsumeOutcome.ACCEPTED : ConsumeOutcome.EXCLUSIVE_USE;
    }

    /** Takes a consumer on and starts to serve it, unless that is forbidden because one has the queue for itself. */
    public ConsumeOutcome add(QueueConsumer consumer, long nowMillis) {
        ConsumeOutcome outcome = check(consumer);
        if (outcome == ConsumeOutcome.ACCEPTED) {
            consumers.add(consumer);
            renewLease(nowMillis);
            deliverReady(nowMillis);
        }
        return outcome;
    }

    /**
     * Stops to serve a consumer. What was delivered to it stays with its channel, which can still acknowledge, reject or
     * requeue it; a single active consumer's successor waits for that, {@value Consumers#CANCELLED_WAIT_MILLIS} ms at most.
     * Nothing happens if the consumer is not one of this queue's.
     */
    public void remove(QueueConsumer consumer, long nowMillis) {
        partWith(consumers.remove(List.of(consumer), false, nowMillis), nowMillis);
    }

    /**
     * A channel closes: all its consumers leave and all that it did not acknowledge comes back, in one step. In two, other
     * consumers would get what is ready before the older messages that come back. Deliveries still on their way to the
     * channel have to be {@linkplain #requeue requeued} when they arrive there; the others wait for them.
     *
     * @param leaving those that are not this queue's consumers are left out
     * @param unacknowledged as for {@link #requeue(List, long)}
     */
    public void remove(List<QueueConsumer> leaving, List<Delivery> unacknowledged, long nowMillis) {
        boolean any = consumers.remove(leaving, true, nowMillis);
        requeue(unacknowledged, nowMillis);
        partWith(any, nowMillis);
    }

    /** Goes on after consumers have left, if any have. */
    private void partWith(boolean any, long nowMillis) {
        if (any) {
            deliverReady(nowMillis); // To a single active consumer's successor.
            renewLease(nowMillis);
            if (consumers.count() == 0 && settings.autoDelete()) {
                output.unused(UnusedReason.LAST_CONSUMER_GONE);
            }
        }
    }

    /** The connection has written so much of what was delivered to the consumer, in bytes of the messages' footprints. */
    public void written(QueueConsumer consumer, int bytes, long nowMillis) {
        consumer.windowBytes += bytes;
        consumers.resume(consumer);
        deliverReady(nowMillis);
    }

    /**
     * This consumer may be delivered so many messages more.
     *
     * @param drain what it cannot use for what is ready goes back, of earlier credit, too; else it stays until messages come
     */
    public void credit(QueueConsumer consumer, int count, boolean drain, long nowMillis) {
        consumer.wantsCredit = false;
        consumer.credit += count;
        consumers.resume(consumer);
        if (drain) {
            consumers.drain(consumer);
        }
        deliverReady(nowMillis);
    }

    /** From now on a consumer needs credit for each delivery, or no longer does. */
    public void requireCredit(QueueConsumer consumer, boolean required, long nowMillis) {
        consumer.needsCredit = required;
        if (!required) {
            consumer.wantsCredit = false;
            consumers.resume(consumer);
            deliverReady(nowMillis);
        }
    }

    // The queue as a whole.

    /**
     * Follows new settings: a policy has changed. Messages that are in the queue keep their time to live.
     *
     * @throws IllegalArgumentException if something differs that is fixed when a queue is declared
     */
    public void update(QueueSettings newSettings, long nowMillis) {
        requireSameNature(newSettings);
        settings = newSettings;
        limits = new QueueLimits(newSettings);
        deadLetters.adopt(newSettings);
        renewLease(nowMillis);
        dropOverflow();
        dropExpired(nowMillis);
    }

    /** Deletes the queue with its consumers, and returns how many messages it dropped. Later calls have no effect. */
    public long delete() {
        if (deleted) {
            return 0;
        }
        deadLetters.flush();
        long dropped = messages();
        deleted = true;
        unusedAtMillis = NEVER;
        ready.clear(entry -> {});
        deadLetters.clear(entry -> {});
        unacked.clear();
        storage.deleteQueue();
        for (QueueConsumer consumer : consumers.removeAll()) {
            consumer.endpoint().cancelled(consumer);
        }
        return dropped;
    }

    /** Somebody declared the queue again: it is not unused. */
    public void touch(long nowMillis) {
        renewLease(nowMillis);
    }

    /** Whether what {@link QueueOutput#unused} was told still holds. */
    public boolean isUnused(UnusedReason reason) {
        boolean hasExpired = unusedAtMillis == NEVER && settings.expiresMillis().isPresent();
        return consumers.count() == 0 && !deleted && (reason != UnusedReason.EXPIRED || hasExpired);
    }

    /** Does what is due. To be called at {@link #nextDeadline}, or later. */
    public void tick(long nowMillis) {
        ready.resume();
        dropOverflow();
        dropExpired(nowMillis);
        if (unusedAtMillis <= nowMillis) {
            unusedAtMillis = NEVER;
            output.unused(UnusedReason.EXPIRED);
        }
        deadLetters.tick(nowMillis);
        consumers.tick(nowMillis);
        deliverReady(nowMillis);
    }

    /** When {@link #tick} has something to do; {@link Long#MAX_VALUE}: never. Any call may change it. */
    public long nextDeadline() {
        long ofQueue = Math.min(Math.min(unusedAtMillis, consumers.awaitedUntilMillis()), deadLetters.retryAtMillis());
        PagedSequence first = ready.nextToExpire(Long.MIN_VALUE);
        return first.head() == null && deadLetters.isBehind()
                ? ofQueue
                : Math.min(ofQueue, first.headExpiresAtMillis());
    }

    public String name() {
        return name;
    }

    public QueueSettings settings() {
        return settings;
    }

    /** Messages that wait to be delivered. */
    public int ready() {
        return ready.count();
    }

    /** Ready, unacknowledged and {@linkplain #dead dead} messages. */
    public long messages() {
        return (long) ready.count() + unacked.count() + deadLetters.count();
    }

    /** How many of them are in memory. */
    public int heldMessages() {
        return (int) (messages() - storage.pagedOut());
    }

    /** Size of their bodies. */
    public long heldBytes() {
        return ready.bytes() + unacked.bytes() + deadLetters.bytes() - storage.pagedOutBytes();
    }

    /** Messages that died and are kept until their dead letters are safe. */
    public int dead() {
        return deadLetters.count();
    }

    /** All memory that the queue's messages take, with their places in the log's index and reservations for loads. */
    public long footprint() {
        return (long) heldMessages() * Message.OVERHEAD_BYTES
                + heldBytes()
                + storage.headerBytes()
                + (long) storage.pagedOut() * INDEX_BYTES
                + (long) deadLetters.pagedOutCount() * DEAD_INDEX_BYTES
                + storage.reservedBytes();
    }

    /** The queue's statistics. Any thread; they may be a moment old. */
    public QueueFigures figures() {
        QueueConsumer active = activeConsumer();
        return new QueueFigures(
                ready(),
                readyBytes(),
                unacknowledged(),
                unacknowledgedBytes(),
                storage.pagedOut(),
                dead(),
                deadLetters.bytes(),
                heldBytes(),
                persistent(),
                persistentBytes(),
                ready.isStopped(),
                consumers(),
                active == null ? null : active.tag(),
                counters);
    }

    /** Size of the bodies of the ready messages. */
    public long readyBytes() {
        return ready.bytes();
    }

    /** Messages that are delivered or fetched and wait to be acknowledged. */
    public int unacknowledged() {
        return unacked.count();
    }

    /** Size of their bodies. */
    public long unacknowledgedBytes() {
        return unacked.bytes();
    }

    /** How many of its messages, ready or not, are persistent. */
    public int persistent() {
        return storage.persistent();
    }

    /** Size of their bodies. */
    public long persistentBytes() {
        return storage.persistentBytes();
    }

    /**
     * When the next message was published, by its publisher's clock: its {@code timestamp}, in seconds since 1970. Null if
     * there is no next message, it has no timestamp, or it is not in memory.
     */
    public @Nullable Long headTimestamp() {
        QueueEntry head = ready.head();
        return head == null ? null : head.message().header().timestamp();
    }

    /** How many consumers there are, served or not. */
    public int consumers() {
        return consumers.count();
    }

    /** The consumers in the order in which they came. */
    public List<QueueConsumer> consumerList() {
        return consumers.all();
    }

    /** The one consumer that is served while others may not be: the single active one or the exclusive one. */
    public @Nullable QueueConsumer activeConsumer() {
        return consumers.active();
    }

    public QueueCounters counters() {
        return counters;
    }

    @Override
    public String toString() {
        return "queue '" + name + "'";
    }

    // What becomes of a message.

    private void refuse(QueueEntry entry, @Nullable PublishTicket ticket) {
        counters.refused++;
        if (settings.overflow() == Overflow.REJECT_PUBLISH_DLX) {
            nextPosition = entry.position() + 1;
            if (settings.deadLetterExchange() != null) {
                // Its dead letter may have to wait across a restart. It lies among ready messages, so the log must know
                // it as dead.
                storage.store(entry, null);
                entry.setDeath(DeathReason.MAXLEN);
                storage.recordDeath(entry);
            }
            die(entry, DeathReason.MAXLEN);
        } else if (ticket == null) {
            output.dropped(DeathReason.MAXLEN);
        }
        if (ticket != null) {
            ticket.refused();
        }
    }

    /**
     * Keeps an entry until it is acknowledged; the consumer is null if it was fetched.
     *
     * @return the attempt that is to be acknowledged
     */
    private int hold(QueueEntry entry, @Nullable QueueConsumer consumer) {
        entry.consumer = consumer;
        storage.countHeaders(entry);
        return unacked.add(entry);
    }

    private static Delivery handedOut(QueueEntry entry, int attempt) {
        return new Delivery(entry.message(), entry.position(), attempt, entry.acquiredCount, entry.deliveryCount);
    }

    /** What was delivered so and waits for its answer; null: nothing does, or not for this one. */
    private @Nullable QueueEntry taken(Delivery delivery) {
        return unacked.take(delivery.position(), delivery.attempt());
    }

    /** After {@link #taken}: undoes the rest of {@link #hold} and returns the consumer that had the entry. */
    private @Nullable QueueConsumer release(QueueEntry entry) {
        QueueConsumer consumer = entry.consumer;
        if (consumer != null) {
            consumer.unacknowledged--;
            entry.consumer = null;
        }
        return consumer;
    }

    private void takeBack(QueueEntry entry, boolean failed) {
        entry.acquiredCount++;
        entry.deliveryCount += failed ? 1 : 0;
        if (settings.quorum() && entry.deliveryCount > settings.deliveryLimit().orElse(output.defaultDeliveryLimit())) {
            die(entry, DeathReason.DELIVERY_LIMIT);
        } else {
            ready.restore(entry);
            if (failed && settings.quorum() && entry.logged) {
                log.returned(entry);
            }
        }
    }

    private void countIfRedelivered(QueueEntry entry) {
        if (entry.redelivered()) {
            counters.redelivered++;
        }
    }

    /** Parts with an entry that is neither ready nor held. */
    private void die(QueueEntry entry, DeathReason reason) {
        deadLetters.die(entry, reason);
        mayPageOut |= deadLetters.isBehind();
    }

    // Limits in number, size and time.

    /** Under {@code at-least-once}, dead messages count until their dead letters are safe, as in RabbitMQ. */
    private boolean wouldOverflow(QueueEntry entry) {
        int dead = settings.deadLettersAtLeastOnce() ? 1 : 0;
        return limits.requireRefusal(
                ready.count() + dead * deadLetters.count() + 1L,
                ready.bytes() + dead * deadLetters.bytes() + entry.bodyBytes());
    }

    private void dropOverflow() {
        while (limits.requireDrop(ready.count(), ready.bytes())) {
            if (ready.head() == null) {
                load(ready.next(), deadLetters.isBehind());
                return;
            }
            die(ready.take(), DeathReason.MAXLEN);
        }
    }

    /**
     * Drops expired messages from the head; one behind another message waits until it gets there. Paged-out messages are not loaded
     * for this while dead letters wait, because the log is read faster than these are written.
     */
    private void dropExpired(long nowMillis) {
        while (ready.count() > 0) {
            PagedSequence first = ready.nextToExpire(nowMillis);
            if (first.headExpiresAtMillis() > nowMillis) {
                return;
            } else if (first.head() != null) {
                die(first.take(), DeathReason.EXPIRED);
            } else if (deadLetters.isBehind()) {
                return;
            } else {
                load(first, true);
            }
        }
    }

    private QueueEntry newEntry(Message message, long position, long expiresAtMillis) {
        return new QueueEntry(
                message, position, expiresAtMillis, message.header().priority());
    }

    private void renewLease(long nowMillis) {
        boolean leased = consumers.count() == 0 && !deleted;
        unusedAtMillis =
                leased ? QueueLimits.later(nowMillis, settings.expiresMillis().orElse(NEVER)) : NEVER;
    }

    /** Delivers what is ready to whoever has room, until there is nothing more to deliver or nobody more with room. */
    private void deliverReady(long nowMillis) {
        boolean hasDelivered = false;
        for (QueueEntry head = headToDeliver(nowMillis); head != null; head = headToDeliver(nowMillis)) {
            QueueConsumer consumer = consumers.next(head);
            if (consumer == null) {
                break;
            }
            deliver(consumer, ready.take());
            hasDelivered = true;
        }
        readAhead(hasDelivered);
        consumers.endDrains(ready.next().isHeadComing());
    }

    /** The next message that has not expired; null if none is ready, or it is paged out. */
    private @Nullable QueueEntry headToDeliver(long nowMillis) {
        dropExpired(nowMillis);
        QueueEntry head = ready.head();
        while (head != null && head.expiresAtMillis() <= nowMillis) {
            die(ready.next().take(), DeathReason.EXPIRED); // A quorum queue's other head waits to be loaded.
            head = ready.head();
        }
        return head;
    }

    // What only the log has.

    /** The log has messages of this queue from before a restart. To be called before anything else. */
    public void recover(LogListener.Recovered recovered) {
        if (recovered.last() >= 0) {
            publishFrom(recovered.last() + 1);
            ready.recover(recovered);
        }
        deadLetters.recover(recovered.dead());
    }

    /**
     * The last position of which all before may have been delivered; for the log, when the broker stops and nobody holds
     * messages any more. A queue with priorities does not deliver by position: it has the log note, too, which of those behind have
     * come back.
     */
    public long noteSeen() {
        return ready.noteSeen(unacked.count() > 0, nextPosition);
    }

    /** Whether, since the last time, messages came back, or died and are kept: only now can these be paged out. */
    public boolean takeMayPageOut() {
        boolean may = mayPageOut;
        mayPageOut = false;
        return may;
    }

    /**
     * Pages out the end of the queue, until about so much is held: the log has it, or gets it.
     * Without effect where the log cannot load.
     */
    public void pageOut(long keepBytes) {
        if (log.loads() && !deleted) {
            deadLetters.pageOut(keepBytes);
            ready.pageOut(keepBytes);
        }
    }

    /**
     * Whether the next message is paged out and can be loaded; if so, it is, and {@link #loaded} follows. If not, {@link #get} finds it
     * at this time, or none is there. For callers that hold a bounded number of messages: the load never waits for memory.
     */
    public boolean awaitsLoad(long nowMillis) {
        return awaitsLoad(false, nowMillis);
    }

    /** The same. If the caller {@code accumulates} any number of messages, the load starts only if memory can be reserved */
    public boolean awaitsLoad(boolean accumulates, long nowMillis) {
        if (headToDeliver(nowMillis) != null || ready.count() == 0) {
            return false;
        }
        load(ready.next(), accumulates);
        return !ready.next().isStopped();
    }

    /** Whether a load of the next message is in flight. */
    public boolean isLoading() {
        return ready.next().isHeadComing();
    }

    /** Loads the head for consumers, and more only while they take messages: otherwise loading and paging out could alternate forever. */
    private void readAhead(boolean hasDelivered) {
        if (storage.pagedOut() > 0
                && consumers.count() > 0
                && ready.next().isRunningLow()
                && (hasDelivered || ready.head() == null)) {
            load(ready.next(), true);
        }
    }

    private void load(PagedSequence sequence, boolean accumulates) {
        long outstanding = unacked.bytes()
                + storage.headerBytes()
                + (long) deadLetters.pagedOutCount() * DEAD_INDEX_BYTES
                + sequence.nextBytes();
        sequence.load(PagedSequence.MAX_LOAD_MESSAGES, ready.share(output.keepBytes()), accumulates ? outstanding : 0);
    }

    /** Takes the answer to a {@link MessageLog#load}. */
    public void loaded(LogListener.Loaded loaded, long nowMillis) {
        if (deleted) {
            return;
        } else if (loaded.ticket() == PagedSequence.DEAD) {
            deadLetters.loaded(loaded);
        } else {
            ready.loaded(loaded);
        }
        dropOverflow();
        deliverReady(nowMillis);
    }

    private void deliver(QueueConsumer consumer, QueueEntry entry) {
        countIfRedelivered(entry);
        ready.markSeen(entry);
        consumer.windowBytes -= entry.message().footprint();
        if (consumer.needsCredit) {
            consumer.credit--;
        }
        int attempt = 0;
        if (consumer.noAck()) {
            counters.deliveredNoAck++;
            storage.forget(entry);
        } else {
            counters.delivered++;
            consumer.unacknowledged++;
            attempt = hold(entry, consumer);
        }
        consumers.served(consumer);
        consumer.endpoint().deliver(consumer, handedOut(entry, attempt));
    }

    // Settings.

    private void requireSameNature(QueueSettings other) {
        if (settings.durable() != other.durable()
                || settings.autoDelete() != other.autoDelete()
                || settings.quorum() != other.quorum()
                || settings.maxPriority() != other.maxPriority()
                || settings.singleActiveConsumer() != other.singleActiveConsumer()) {
            throw new IllegalArgumentException(
                    "these settings of " + this + " cannot change: from " + settings + " to " + other);
        }
    }
}

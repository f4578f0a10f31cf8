package io.jumpmq.broker.queue;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.backlog.Gate;
import io.jumpmq.broker.queue.backlog.QueueOutput;
import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.backlog.UnusedReason;
import io.jumpmq.broker.queue.consumer.ConsumerEndpoint;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.delivery.Claimable;
import io.jumpmq.broker.queue.delivery.Consumers;
import io.jumpmq.broker.queue.delivery.Deliveries;
import io.jumpmq.broker.queue.delivery.DeliveryControl;
import io.jumpmq.broker.queue.delivery.DeliveryMemory;
import io.jumpmq.broker.queue.delivery.Feed;
import io.jumpmq.broker.queue.delivery.RingShares;
import io.jumpmq.broker.queue.limit.Recipient;
import io.jumpmq.broker.queue.log.MessageLog;
import io.jumpmq.broker.queue.log.PublishTicket;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.log.StateRecords;
import io.jumpmq.broker.queue.port.ConsumeOutcome;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.FeedingRing;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stats.PausePeriod;
import io.jumpmq.broker.queue.stats.QueueCounters;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.broker.queue.stats.QueueStat;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.queue.stored.Remainder;
import io.jumpmq.broker.queue.stored.Stamp;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The core of one queue: it accepts messages, keeps them in order, delivers them, and removes them when they are
 * acknowledged. It is deterministic and belongs to the queue's loop. Callers pass in the time. The queue reports
 * through {@link ConsumerEndpoint}, {@link QueueOutput}, {@link MessageLog} and {@link PublishTicket}, which must not
 * call back into the queue while it is calling them.
 *
 * <p>Between two calls, either no message is ready, no consumer can take one, or the {@link DeliveryControl} allows none.
 * So a message that arrives at an idle consumer passes straight through. The exception is an elastic queue that restores
 * its keys' waits in slices: its next {@link #tick} is then due at once.
 *
 * <p>The rules are those of RabbitMQ 3.10's classic queues, and a quorum queue's priorities are those of RabbitMQ 4.2.
 * It differs on purpose in three ways: an expired message is never delivered; a single active consumer's successor gets
 * the waiting messages as soon as its predecessor has settled all, and none before; and a quorum queue also puts a requeued message back in its place. Elastic queues, and
 * the holding queues in which a delayed exchange keeps its messages, use another {@link Backlog}, {@link Feed} and
 * {@code Dispatcher}.
 *
 * <p>This class handles the calls of publishers and consumers. {@link QueueAssembly} creates the parts that it works
 * with, and {@link QueueLifecycle} applies the events that concern all of them.
 *
 * <p>Times are milliseconds since the epoch.
 */
public final class MessageQueue {
    private final String name;
    private final QueueAssembly assembly;
    private final QueueStorage storage;
    private final Consumers consumers;
    private final Lease lease;
    private final QueueLifecycle lifecycle;
    private final OldestMessage oldest;
    private final OneTimeShovels shovels = new OneTimeShovels(this);
    private final ClientActivity clients;

    // A change of the key or tenant replaces these.
    private volatile QueueParts parts;
    private Feed feed;
    private Deliveries deliveries;
    private Intake intake;
    private QueuePaging paging;

    /**
     * Creates a queue without messages or consumers. The log stores its persistent messages, and transient ones when
     * memory is short.
     */
    public MessageQueue(String name, QueueSettings settings, QueueOutput output, MessageLog log, long nowMillis) {
        this.name = name;
        this.assembly = new QueueAssembly(name, settings, output, log, nowMillis);
        this.storage = assembly.parts().storage();
        this.consumers = assembly.parts().consumers();
        this.lease = assembly.parts().lease();
        this.lifecycle = new QueueLifecycle(name, settings, assembly);
        this.oldest = new OldestMessage(name);
        this.clients = new ClientActivity(assembly);
        takeParts();
    }

    private void takeParts() {
        parts = assembly.parts();
        feed = parts.feed();
        deliveries = parts.deliveries();
        intake = new Intake(parts);
        paging = new QueuePaging(storage, parts.ready(), parts.deadLetters(), parts.forwarding(), parts.retries());
    }

    // Publishing.

    /**
     * Accepts a message, or refuses it if the queue is deleted, or is full and its overflow setting rejects publishes.
     *
     * @param ticket receives the answer; null if the publisher wants none
     */
    public void publish(Message message, @Nullable PublishTicket ticket, long nowMillis) {
        publish(message, null, false, ticket, nowMillis);
    }

    /**
     * As {@link #publish(Message, PublishTicket, long)}, for a publish that may be sent again after a failover. Returns
     * whether the message was accepted.
     *
     * @param redelivered whether an earlier leader may have delivered the message
     */
    public boolean publish(
            Message message,
            @Nullable Stamp stamp,
            boolean redelivered,
            @Nullable PublishTicket ticket,
            long nowMillis) {
        if (!lifecycle.isClosed()) {
            if (ready() == 0) {
                lease.backlogBegins(nowMillis);
            }
            return intake.publish(settings(), message, stamp, redelivered, ticket, nowMillis);
        } else if (ticket != null) {
            ticket.refused();
        }
        return false;
    }

    /** Whether the deduplication window would discard a message. */
    public boolean isDuplicate(Message message, long nowMillis) {
        return parts.window().isDuplicate(message, nowMillis);
    }

    /** Makes sure that new messages get this position or a higher one. */
    public void publishFrom(long position) {
        storage.continueFrom(position);
    }

    /** The position that the next message gets. */
    public long nextPosition() {
        return storage.nextPosition();
    }

    /** A lower bound for the positions of all ready, unsettled and future messages. */
    public long oldestPosition() {
        return Math.min(nextPosition(), statistics().oldestPosition());
    }

    public Remainder remainder() {
        return new Remainder(oldestPosition(), nextPosition(), (long) ready() + unacknowledged());
    }

    /**
     * The lowest position among the messages that were removed since the last call; {@link Long#MAX_VALUE} if there
     * were none.
     */
    public long takeOldestRemoved() {
        return storage.takeOldestRemoved();
    }

    /** An upper bound for the positions of the messages that were removed. */
    public long newestRemoved() {
        return storage.newestRemoved();
    }

    // Delivering and settling.

    public UnfinishedMessages unfinished() {
        return new UnfinishedMessages(parts);
    }

    public ClientActivity clients() {
        return clients;
    }

    /** The gate, which holds back the newer messages of moved keys during a ring wait. */
    public Gate gate() {
        return parts.gate();
    }

    /**
     * Fetches one message, regardless of any consumers.
     *
     * @param noAck whether the message counts as acknowledged at once; otherwise it stays until it is settled
     * @return null if the queue is paused or at a limit on deliveries, or if none is ready; {@link #awaitsLoad}
     *     tells whether one will be
     */
    public @Nullable Delivery get(boolean noAck, long nowMillis) {
        clients.polled(nowMillis);
        Delivery delivery = fetch(Recipient.GET, noAck, nowMillis);
        if (delivery == null) {
            clients.stoppedLooking(nowMillis);
        }
        return delivery;
    }

    /** As {@link #get}, for the queue's retirement, which is no sign that a client is there. */
    public @Nullable Delivery getForRetirement(long nowMillis) {
        return fetch(Recipient.GET, false, nowMillis);
    }

    /** As {@link #get}, for an operator's move, which a pause of the whole queue does not stop. */
    public @Nullable Delivery getForMove(boolean noAck, long nowMillis) {
        return fetch(Recipient.MOVE, noAck, nowMillis);
    }

    private @Nullable Delivery fetch(Recipient asking, boolean noAck, long nowMillis) {
        lease.fetched(nowMillis);
        Delivery delivery = deliveries.get(asking, noAck, nowMillis);
        feed.followUp(deliveries, nowMillis);
        deliveries.noteBacklog(nowMillis);
        return delivery;
    }

    /** Whether {@link #supplyShovels} must be called after each piece of work; see {@link OneTimeShovels}. */
    public boolean suppliesShovels() {
        return shovels.needSupply();
    }

    public void supplyShovels(long nowMillis) {
        shovels.supply(nowMillis);
    }

    /** As {@link #settle}, for one acknowledgement. */
    public void acknowledge(Delivery delivery, long nowMillis) {
        deliveries.acknowledge(delivery, nowMillis);
    }

    /**
     * Settles several deliveries. Requeues and rejections are applied in the queue's order. Deliveries that are not
     * outstanding are ignored.
     */
    public void settle(Settlement how, List<Delivery> settled, long nowMillis) {
        settling(how, settled, nowMillis).advance(Integer.MAX_VALUE, nowMillis);
    }

    /** As {@link #settle}, for a caller that applies the settlement in slices. */
    public Settling settling(Settlement how, List<Delivery> settled, long nowMillis) {
        return new Settling(deliveries, how, settled, settings(), deliveryLimit(), nowMillis, endMillis -> {});
    }

    private long deliveryLimit() {
        QueueSettings settings = settings();
        if (settings.quorum()) {
            return settings.deliveryLimit().orElse(parts.output().defaultDeliveryLimit());
        }
        return settings.elastic() == null
                ? Long.MAX_VALUE
                : settings.deliveryLimit().orElse(Integer.MAX_VALUE);
    }

    /** The operations that operators apply to the queue's keys, until the key or tenant changes. */
    public KeyControl keys() {
        return new KeyControl(parts);
    }

    /** The operations by which workers ask for more time, postpone a message or back off. */
    public WorkerRequests requests() {
        return new WorkerRequests(parts, settings().retry());
    }

    /** The operations by which single messages are read, or move to and from other queues. */
    public MessageMoves moves() {
        return new MessageMoves(parts);
    }

    /** Looks for consumers that hang, or whose settings limit an elastic queue. It is called periodically. */
    public void reviewConsumers(long nowMillis) {
        deliveries.noteBacklog(nowMillis); // Covers purges, which are not given the time and so cannot call this.
        oldest.review(parts, settings());
        clients.sample(nowMillis);
        parts.overdue().review(nowMillis);
        statistics().reviewConsumers(nowMillis);
    }

    /** Measures a plain queue's status on its ring, or ends that if the ring is null. It is called periodically. */
    public void reviewOnRing(@Nullable FeedingRing ring, long nowMillis) {
        clients.sample(nowMillis);
        statistics().reviewOnRing(parts, ring, nowMillis);
    }

    /** Gives an outstanding delivery a new header, before its consumer returns it. */
    public void annotate(Delivery delivery, MessageHeader header, long nowMillis) {
        deliveries.annotate(delivery, header, nowMillis);
    }

    /** Drops all ready and dead messages, and returns their number. Unacknowledged ones stay. */
    public int purge() {
        clients.purged();
        return lifecycle.purge();
    }

    // Consumers.

    /** Returns what {@link #add} would return now, for callers that must answer before the first delivery. */
    public ConsumeOutcome check(QueueConsumer consumer) {
        if (lifecycle.isClosed()) {
            return ConsumeOutcome.QUEUE_DELETED;
        }
        return consumers.mayJoin(consumer) ? ConsumeOutcome.ACCEPTED : ConsumeOutcome.EXCLUSIVE_USE;
    }

    /** Adds a consumer and starts to deliver to it, unless the rules for exclusive consumers forbid that. */
    public ConsumeOutcome add(QueueConsumer consumer, long nowMillis) {
        ConsumeOutcome outcome = join(consumer, nowMillis);
        if (outcome == ConsumeOutcome.ACCEPTED) {
            deliveries.deliverReady(nowMillis);
        }
        return outcome;
    }

    /**
     * Stops delivering to a consumer, if it is one of this queue's. Its channel can still settle its deliveries. If it
     * was the single active consumer, the successor gets no message until then.
     */
    public void remove(QueueConsumer consumer, long nowMillis) {
        shovels.left(List.of(consumer));
        clients.stoppedLooking(nowMillis);
        parts.retries().cancelled(consumer, nowMillis);
        if (consumers.remove(List.of(consumer), false)) {
            consumersLeft(nowMillis);
        }
    }

    /**
     * Removes a closed channel's consumers and requeues its deliveries: see {@code QueuePort.close}. Consumers that are
     * not this queue's are ignored.
     */
    public void remove(List<QueueConsumer> leaving, List<Delivery> unacknowledged, long nowMillis) {
        removing(leaving, unacknowledged, nowMillis).advance(Integer.MAX_VALUE, nowMillis);
    }

    /** As {@link #remove(List, List, long)}, but it leaves the requeue to the caller, who applies it in slices. */
    public Settling removing(List<QueueConsumer> leaving, List<Delivery> unacknowledged, long nowMillis) {
        shovels.left(leaving);
        if (!leaving.isEmpty()) {
            clients.stoppedLooking(nowMillis);
        }
        LongConsumer atEnd = consumers.remove(leaving, true) ? this::consumersLeft : endMillis -> {};
        return new Settling(
                deliveries, Settlement.DEPARTURE, unacknowledged, settings(), deliveryLimit(), nowMillis, atEnd);
    }

    /**
     * Stops or resumes all deliveries to consumers. They keep their unsettled deliveries, and {@link #get} still works.
     */
    public void pauseConsumers(boolean on, long nowMillis) {
        if (on != areConsumersPaused()) {
            parts.control().setPaused(DeliveryControl.Pause.RETIREMENT, on);
            deliveries.deliverReady(nowMillis);
        }
    }

    public boolean areConsumersPaused() {
        return parts.control().isPaused(DeliveryControl.Pause.RETIREMENT);
    }

    private void consumersLeft(long nowMillis) {
        deliveries.deliverReady(nowMillis); // A single active consumer's successor may get messages now.
        lease.renew(nowMillis);
        if (consumers.count() == 0 && settings().autoDelete()) {
            parts.output().unused(UnusedReason.LAST_CONSUMER_GONE);
        }
    }

    /**
     * Reports that the connection has written this many bytes of the consumer's deliveries, measured as message
     * footprints.
     */
    public void written(QueueConsumer consumer, int bytes, long nowMillis) {
        consumer.written(bytes);
        parts.deliveryMemory().recount(consumer);
        consumers.resume(consumer);
        deliveries.deliverReady(nowMillis);
    }

    /** Gives a consumer credit for this many more deliveries; see {@code QueuePort.credit}. */
    public void credit(QueueConsumer consumer, int count, boolean drain, long nowMillis) {
        consumer.grantCredit(count);
        consumers.resume(consumer);
        if (drain) {
            consumers.drainCredit(consumer);
        }
        deliveries.deliverReady(nowMillis);
    }

    /** Sets whether a consumer needs credit for each delivery. */
    public void requireCredit(QueueConsumer consumer, boolean required, long nowMillis) {
        consumer.requireCredit(required);
        if (!required) {
            credit(consumer, 0, false, nowMillis);
        }
    }

    /** Changes a consumer's prefetch limit. The consumer keeps the deliveries that it holds. */
    public void setPrefetch(QueueConsumer consumer, int prefetch, long nowMillis) {
        consumer.setPrefetch(prefetch);
        consumers.resume(consumer);
        deliveries.deliverReady(nowMillis);
    }

    /**
     * Lets a ring choose the single active consumer, or ends that if the place is null. It delivers nothing, so a call of {@link #tick}
     * must follow.
     */
    public void spreadBy(RingShares.@Nullable Place place, long nowMillis) {
        consumers.spreadBy(
                place, () -> settings().consumerTimeoutMillis().orElse(0), parts.output()::handedOver, nowMillis);
    }

    /** See {@link Consumers#setSingleActive}. A call of {@link #tick} must follow. */
    public void setSingleActive(boolean on) {
        consumers.setSingleActive(on, settings().quorum());
    }

    // For resumptions. These calls deliver nothing, so that several of them take effect together. Call tick() after the
    // last one.

    /** As {@link #add}, but it delivers nothing yet. */
    public ConsumeOutcome join(QueueConsumer consumer, long nowMillis) {
        ConsumeOutcome outcome = check(consumer);
        if (outcome == ConsumeOutcome.ACCEPTED) {
            if (consumers.count() == 0) {
                parts.retries().firstConsumerAdded(nowMillis);
                clients.subscribing(nowMillis);
            }
            consumers.add(consumer);
            shovels.joined(consumer);
            lease.renew(nowMillis);
        }
        return outcome;
    }

    /**
     * Resumes a {@linkplain QueueConsumer#suspend suspended} consumer with a new endpoint. It keeps its place among the
     * queue's consumers.
     */
    public void reattach(QueueConsumer consumer, ConsumerEndpoint endpoint, Subscription terms) {
        consumer.reattach(endpoint, terms);
        parts.deliveryMemory().recount(consumer);
        consumers.resume(consumer);
        consumers.tellRole(consumer);
    }

    /** The interface through which consumers keep their unsettled deliveries across a failover or a reconnection. */
    public Claimable claims() {
        return deliveries;
    }

    // The queue as a whole.

    /**
     * Pauses the queue for an operator. Consumers keep their unsettled deliveries, and publishing continues.
     *
     * @param untilMillis when the queue resumes by itself, or {@link QueueEntry#NEVER}
     */
    public void pause(long untilMillis, long nowMillis) {
        parts.pause().begin(untilMillis, nowMillis);
        deliveries.deliverReady(nowMillis); // Declines waiting relays, and ends AMQP 1.0 drains.
    }

    /** Ends an operator's pause of the queue, and all back-offs. Paused keys stay paused. */
    public void resume(long nowMillis) {
        parts.pause().end(nowMillis);
        parts.backOffs().endAll(nowMillis);
        deliveries.deliverReady(nowMillis);
    }

    /** Null unless an operator has paused the queue. Any thread may call it. */
    public @Nullable PausePeriod pausePeriod() {
        return parts.pause().period();
    }

    /** See {@code QueueLeader.unusedSinceMillis}. Any thread may call it. */
    public long unusedSinceMillis() {
        return lease.unusedSinceMillis();
    }

    /** See {@code QueueLeader.deadLettersFailSinceMillis}. Any thread may call it. */
    public long deadLettersFailSinceMillis() {
        return parts.forwarding().failingSinceMillis();
    }

    /** Whether an operator has paused the queue. Any thread may call it. */
    public boolean isPaused() {
        return parts.pause().period() != null;
    }

    /** Whether the queue has a pause or a limit on deliveries, so that its backlog may not be lag. */
    public boolean isRestricted() {
        return parts.control().isRestricted();
    }

    /**
     * Applies new settings. Messages that are in the queue keep their time to live.
     *
     * @throws IllegalArgumentException if the queue {@linkplain QueueSettings#mayBecome cannot take them}
     */
    public void update(QueueSettings next, long nowMillis) {
        lifecycle.update(next, nowMillis);
    }

    /** Follows the system clock, which is now this far ahead of the queue's. It does nothing if that has not changed. */
    public void followClock(long offsetMillis, long nowMillis) {
        long stepMillis = offsetMillis - storage.times().offsetMillis();
        if (stepMillis != 0 && !lifecycle.isClosed()) {
            storage.times().follow(offsetMillis, storage.nextPosition(), storage.states());
            // The waits that earlier leaders have stored follow the system clock.
            parts.pause().followClock(stepMillis);
            parts.backOffs().followClock(stepMillis);
            parts.retries().followClock(stepMillis, nowMillis);
            update(settings(), nowMillis);
        }
    }

    /**
     * Prepares for {@link #changeKeys}, and returns the number to pass to it. The caller must next ask the log what it holds,
     * and publish nothing until the change is done.
     */
    public long prepareKeyChange() {
        feed.saveTable();
        return storage.revision();
    }

    /**
     * Applies the settings of an elastic queue with another key or tenant, also to the backlog. The consumers keep their
     * unsettled deliveries. Pauses of keys end, and so do retry delays.
     *
     * @param listed the result of {@link MessageLog#recover}
     * @return false if the log has changed meanwhile, so that the caller must prepare again
     */
    public boolean changeKeys(QueueSettings next, LogListener.Recovered listed, long revision, long nowMillis) {
        if (revision != storage.revision()) {
            return false;
        }
        lifecycle.changeKeys(next, listed, nowMillis);
        takeParts();
        lifecycle.update(next, nowMillis);
        return true;
    }

    /** Applies settings before {@link #recover}, so they may have another key or tenant than the queue was created with. */
    public void startWith(QueueSettings next, long nowMillis) {
        lifecycle.startWith(next, nowMillis);
        takeParts();
        lifecycle.update(next, nowMillis);
    }

    /** Deletes the queue with its consumers, and returns how many messages it dropped. Later calls have no effect. */
    public long delete() {
        return lifecycle.delete();
    }

    /**
     * Drops all messages and consumers from memory, and leaves the log as it is. Publishers that wait for a confirm
     * learn that the outcome is {@linkplain PublishTicket#abandoned unknown}.
     */
    public void abandon() {
        lifecycle.abandon();
    }

    /** Restarts the queue's {@code x-expires}, for example because the queue was declared again. */
    public void touch(long nowMillis) {
        lease.renew(nowMillis);
    }

    /** Whether the queue is still unused for the reason that it reported to {@link QueueOutput#unused}. */
    public boolean isUnused(UnusedReason reason) {
        return consumers.count() == 0
                && !lifecycle.isClosed()
                && (reason != UnusedReason.EXPIRED || lease.hasExpired());
    }

    /** Runs the work that is due. Call it at {@link #nextDeadline} or later. */
    public void tick(long nowMillis) {
        lifecycle.tick(nowMillis);
    }

    /** The next time at which {@link #tick} has work, or {@link Long#MAX_VALUE}. Any call may change it. */
    public long nextDeadline() {
        return lifecycle.nextDeadline();
    }

    // The log.

    /**
     * Restores the messages that the log had before this queue started. Nothing may be published until {@code then}
     * runs. It runs at once unless the queue's saved state, such as paused keys, must be read from the log.
     */
    public void recover(LogListener.Recovered recovered, long nowMillis, Runnable then) {
        lifecycle.recover(recovered, nowMillis, then);
    }

    public StateRecords states() {
        return storage.states();
    }

    /** Confirms the publishes up to and including this position, which the log has made durable. */
    public void durable(long position) {
        storage.durable(position);
    }

    /** Receives the result of a {@link MessageLog#load}. */
    public void loaded(LogListener.Loaded loaded, long nowMillis) {
        if (!lifecycle.isClosed()) {
            paging.loaded(loaded, nowMillis);
            feed.dropOverflow();
            deliveries.deliverReady(nowMillis);
        }
    }

    /**
     * Sets whether transient messages are written to the log too, so that the queue can move to another node with them.
     */
    public void logEverything(boolean on) {
        storage.setLogsEverything(on);
        if (on) {
            statistics().heldEntries().forEach(storage::log);
        }
    }

    /**
     * Prepares the log for the next leader or a restart. Returns the highest position that may have been delivered; the
     * next leader marks the messages up to it as redelivered. A queue with priorities does not deliver in the order of
     * positions, so it also records in the log which later messages were requeued. An elastic queue saves the table of
     * its buckets' owners.
     */
    public long noteSeen() {
        feed.saveTable();
        parts.window().saveTransient();
        return parts.ready().noteSeen(parts.unacked().count() > 0, nextPosition());
    }

    /** Whether new or requeued messages, or dead letters, have become eligible for paging out since the last call. */
    public boolean takeMayPageOut() {
        return storage.takeMayPageOut();
    }

    /** The part of the queue's footprint that is bodies which other queues may hold too. */
    public long sharedBytes() {
        return storage.sharedBytes();
    }

    /** The interface through which the node limits the memory of unsettled deliveries. */
    public DeliveryMemory deliveryMemory() {
        return parts.deliveryMemory();
    }

    /**
     * Pages out the end of the queue until about {@code keepBytes} are in memory. It has no effect if the log cannot
     * load.
     */
    public void pageOut(long keepBytes) {
        if (!lifecycle.isClosed()) {
            paging.pageOut(keepBytes);
        }
    }

    /**
     * Whether a get must wait because the next message is paged out. If so, the message is loaded, and a call of {@link
     * #loaded} follows. It is also true between two slices of work, and a {@link #tick} then follows. If not, {@link #get} returns the message now, or there is none.
     *
     * @param accumulates whether the caller may keep any number of fetched messages unsettled; then the load waits
     *     until memory can be reserved
     */
    public boolean awaitsLoad(boolean accumulates, long nowMillis) {
        boolean awaits = feed.awaitsLoad(accumulates, nowMillis);
        if (awaits) {
            feed.followUp(deliveries, nowMillis);
        }
        return awaits;
    }

    /** Whether a load of the next message is in flight, or the search for it continues at the next tick. */
    public boolean isLoading() {
        return feed.isLoading();
    }

    /** Whether a paged-out dead letter is being loaded. Calling {@link #delete} now would lose it. */
    public boolean isLoadingDeadLetters() {
        return parts.deadLetters().isLoading();
    }

    // Settings and statistics.

    public QueueSettings settings() {
        return lifecycle.settings();
    }

    /** How many messages wait to be delivered. */
    public int ready() {
        return parts.ready().count();
    }

    /** How many messages wait to be settled. */
    public int unacknowledged() {
        return parts.unacked().count();
    }

    /** Whether a shovel of this cluster has unacknowledged deliveries. */
    public boolean hasBusyShovel() {
        return consumers.hasBusyShovel() || shovels.isBusy();
    }

    /** The single active or the exclusive consumer, if there is one. */
    public @Nullable QueueConsumer activeConsumer() {
        return consumers.active();
    }

    /** See {@link OldestMessage#isKeptDeadLetter}. Any thread may call it. */
    public boolean keepsDeadLetters() {
        return oldest.isKeptDeadLetter();
    }

    /** See {@link OldestMessage#exchange}. Any thread may call it. */
    public @Nullable String oldestExchange() {
        return oldest.exchange();
    }

    /** See {@link Deliveries#consumerCapacity}. */
    public double consumerCapacity(long nowMillis) {
        return parts.deliveries().consumerCapacity(nowMillis);
    }

    public QueueCounters counters() {
        return parts.counters();
    }

    public QueueStatistics statistics() {
        return parts.statistics();
    }

    /** The statistics. Any thread may call it, and the values may be slightly stale. */
    public QueueFigures figures() {
        return statistics().figures();
    }

    public QueueStat stat() {
        return statistics().stat(nextPosition());
    }

    /** As {@link #stat()}, with the time for which clients have served the queue. */
    public QueueStat stat(long nowMillis) {
        return stat().withServedMillis(clients.servedMillis(nowMillis));
    }

    @Override
    public String toString() {
        return "queue '" + name + "'";
    }
}

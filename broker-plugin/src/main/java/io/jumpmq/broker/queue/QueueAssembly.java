package io.jumpmq.broker.queue;

import io.jumpmq.broker.message.SharedBody;
import io.jumpmq.broker.queue.backlog.Backlog;
import io.jumpmq.broker.queue.backlog.DelayOutput;
import io.jumpmq.broker.queue.backlog.Gate;
import io.jumpmq.broker.queue.backlog.PriorityBacklog;
import io.jumpmq.broker.queue.backlog.QueueOutput;
import io.jumpmq.broker.queue.backlog.QueueStorage;
import io.jumpmq.broker.queue.backlog.SharedBodies;
import io.jumpmq.broker.queue.consumer.QueueConsumer;
import io.jumpmq.broker.queue.dedup.Deduplication;
import io.jumpmq.broker.queue.delay.DelayBacklog;
import io.jumpmq.broker.queue.delay.DelayFeed;
import io.jumpmq.broker.queue.delivery.Consumers;
import io.jumpmq.broker.queue.delivery.Deliveries;
import io.jumpmq.broker.queue.delivery.DeliveryControl;
import io.jumpmq.broker.queue.delivery.DeliveryMemory;
import io.jumpmq.broker.queue.delivery.Feed;
import io.jumpmq.broker.queue.delivery.HeadFeed;
import io.jumpmq.broker.queue.delivery.Relays;
import io.jumpmq.broker.queue.delivery.RoundRobinDispatcher;
import io.jumpmq.broker.queue.delivery.SingleActiveDispatcher;
import io.jumpmq.broker.queue.delivery.UnackedMessages;
import io.jumpmq.broker.queue.elastic.BucketBacklog;
import io.jumpmq.broker.queue.elastic.ElasticFeed;
import io.jumpmq.broker.queue.elastic.balancing.Interruptions;
import io.jumpmq.broker.queue.forward.DeadLettering;
import io.jumpmq.broker.queue.forward.Forwarding;
import io.jumpmq.broker.queue.log.MessageLog;
import io.jumpmq.broker.queue.log.QueueEntry;
import io.jumpmq.broker.queue.retry.LaterMessages;
import io.jumpmq.broker.queue.retry.Retries;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.QueueSettings;
import io.jumpmq.broker.queue.stats.ConsumerCapacity;
import io.jumpmq.broker.queue.stats.Failures;
import io.jumpmq.broker.queue.stats.PausePeriod;
import io.jumpmq.broker.queue.stats.QueueCounters;
import io.jumpmq.broker.queue.stats.Sum;
import io.jumpmq.broker.queue.stored.LogListener;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Creates the parts of a plain, an elastic or a holding queue, and connects them. */
final class QueueAssembly {
    private final String name;
    private final QueueOutput output;
    private final QueueCounters counters = new QueueCounters();
    private final ConsumerCapacity capacity = new ConsumerCapacity();
    private final UnackedMessages unacked;
    private final QueueStorage storage;
    private final Forwarding forwarding;
    private final DeadLettering deadLetters;
    private final DeliveryControl control;
    private final Consumers consumers;
    private final Gate gate;
    private final DeliveryMemory deliveryMemory;
    private final Deduplication window;
    private final Lease lease;
    private final QueuePause pause;
    private final BackOffs backOffs;
    private volatile QueueParts parts;

    /** Creates the parts of a queue without messages or consumers. */
    QueueAssembly(String name, QueueSettings settings, QueueOutput output, MessageLog log, long nowMillis) {
        this.name = name;
        this.output = output;
        this.storage = new QueueStorage(settings, log, output);
        SharedBody.Use delivered = log.loads() ? SharedBody.Use.DELIVERED : SharedBody.Use.RESIDENT;
        this.unacked = new UnackedMessages(new SharedBodies(delivered, output::addShared));
        DelayOutput delays = output.delays();
        Sum dead = new Sum();
        Sum forwarded = delays == null ? dead : new Sum();
        this.forwarding = new Forwarding(delays == null ? output : delays, storage, forwarded, this::forward);
        this.deadLetters = new DeadLettering(output, storage, counters, forwarding, dead, this::died);
        this.control = new DeliveryControl(settings.limits(), unacked);

        Backlog ready;
        Feed feed;
        ElasticSettings elastic = settings.elastic();
        if (delays != null) {
            DelayBacklog backlog = new DelayBacklog(storage, delays, forwarded);
            this.consumers = new Consumers(false, new RoundRobinDispatcher(control), control);
            this.gate = new Gate(settings, backlog, storage);
            feed = new DelayFeed(settings, backlog, forwarding, delays, output);
            ready = backlog;
        } else if (elastic == null) {
            PriorityBacklog backlog = new PriorityBacklog(settings, storage);
            boolean single = settings.singleActiveConsumer();
            this.consumers = new Consumers(
                    single,
                    single ? new SingleActiveDispatcher(settings.quorum()) : new RoundRobinDispatcher(control),
                    control);
            this.gate = new Gate(settings, backlog, storage);
            feed = new HeadFeed(settings, backlog, gate, consumers, unacked, deadLetters, storage, output);
            ready = backlog;
        } else {
            BucketBacklog backlog = newBuckets(elastic);
            this.consumers = new Consumers(false, backlog.members(), control);
            this.gate = new Gate(settings, backlog, storage);
            feed = new ElasticFeed(settings, backlog, gate, consumers, unacked, deadLetters);
            ready = backlog;
        }

        this.deliveryMemory = new DeliveryMemory(unacked, consumers, storage);
        this.window = new Deduplication(settings.deduplication(), storage, output, counters);
        this.lease = new Lease(consumers);
        this.pause = new QueuePause(storage.states(), control, lease, output::report);
        this.backOffs = new BackOffs(storage.states(), control, this::backlog);
        this.parts = connect(settings, ready, feed);
        deadLetters.adopt(settings);
        lease.adopt(settings, nowMillis);
    }

    /** Any thread may call it. */
    QueueParts parts() {
        return parts;
    }

    /** Creates an empty elastic backlog and the parts that depend on it, around the queue's other parts. */
    QueueParts withNewKeys(QueueSettings settings) {
        BucketBacklog backlog = newBuckets(Objects.requireNonNull(settings.elastic()));
        return connect(settings, backlog, new ElasticFeed(settings, backlog, gate, consumers, unacked, deadLetters));
    }

    void replace(QueueParts successors) {
        parts = successors;
    }

    private BucketBacklog newBuckets(ElasticSettings settings) {
        Interruptions interruptions = new Interruptions(this::pausePeriod, this::failures, control);
        return new BucketBacklog(name, settings, storage, output, control, interruptions, this::hasStuckKeys);
    }

    private QueueParts connect(QueueSettings settings, Backlog ready, Feed feed) {
        Retries retries = new Retries(
                name, settings, ready, storage, gate.ttlExtension(), consumers::resume, consumers, new Later(), output);
        HangDetector hangs = ready instanceof BucketBacklog buckets
                ? new ElasticHangs(buckets, unacked, retries, settings)
                : new PlainHangs(ready, unacked, retries, settings);
        Relays relays = new Relays(feed, consumers, retries);
        Deliveries deliveries = new Deliveries(
                ready,
                feed,
                unacked,
                deliveryMemory,
                consumers,
                deadLetters,
                retries,
                relays,
                storage,
                counters,
                capacity);
        QueueStatistics statistics = new QueueStatistics(
                ready, unacked, consumers, deadLetters, forwarding, retries, hangs, lease, storage, counters);
        return new QueueParts(
                output,
                counters,
                unacked,
                storage,
                forwarding,
                deadLetters,
                ready,
                gate,
                feed,
                control,
                consumers,
                retries,
                relays,
                hangs,
                deliveryMemory,
                deliveries,
                window,
                lease,
                pause,
                backOffs,
                statistics);
    }

    // Callbacks, through which a part reaches those that are created after it, or are replaced.

    /**
     * Sends more dead letters or due delayed messages to their target queues. It is called when a target has answered,
     * since that may allow more to be sent. New messages go before retries, so that a long backlog of retries does not
     * delay them.
     */
    private void forward(long nowMillis) {
        deadLetters.send();
        parts.feed().followUp(parts.deliveries(), nowMillis);
        forwarding.retry(nowMillis);
    }

    private final class Later implements LaterMessages {
        @Override
        public void find(long keyId, byte[] key, long after, Consumer<Optional<LogListener.Stored>> receiver) {
            new KeyControl(parts)
                    .findAfter(keyId, key, after, found -> receiver.accept(Optional.ofNullable(found.message())));
        }

        @Override
        public boolean isGated(long position) {
            return position >= gate.position();
        }

        @Override
        public void deliver(QueueConsumer consumer, QueueEntry entry, long nowMillis) {
            parts.deliveries().deliver(consumer, entry, nowMillis);
        }
    }

    private void died(QueueEntry entry) {
        parts.retries().forget(entry);
    }

    private Backlog backlog() {
        return parts.ready();
    }

    private boolean hasStuckKeys() {
        return parts.retries().figures().stuckKeys() > 0;
    }

    private Failures failures() {
        return parts.retries().failures();
    }

    /** By the system clock, because operators read it. */
    private @Nullable PausePeriod pausePeriod() {
        PausePeriod period = pause.period();
        return period == null ? null : period.shifted(storage.times().offsetMillis());
    }
}

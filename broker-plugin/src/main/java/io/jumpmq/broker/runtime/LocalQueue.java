package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.ConsumeOutcome;
import io.jumpmq.broker.queue.ConsumerExit;
import io.jumpmq.broker.queue.DeadLetter;
import io.jumpmq.broker.queue.DeathReason;
import io.jumpmq.broker.queue.DeleteRequest;
import io.jumpmq.broker.queue.DeleteResult;
import io.jumpmq.broker.queue.Delivery;
import io.jumpmq.broker.queue.Fetched;
import io.jumpmq.broker.queue.LogListener;
import io.jumpmq.broker.queue.MessageLog;
import io.jumpmq.broker.queue.MessageQueue;
import io.jumpmq.broker.queue.Publication;
import io.jumpmq.broker.queue.PublishOutcome;
import io.jumpmq.broker.queue.PublishTicket;
import io.jumpmq.broker.queue.QueueConsumer;
import io.jumpmq.broker.queue.QueueEntry;
import io.jumpmq.broker.queue.QueueFigures;
import io.jumpmq.broker.queue.QueueLeader;
import io.jumpmq.broker.queue.QueueOutput;
import io.jumpmq.broker.queue.QueueReply;
import io.jumpmq.broker.queue.QueueStat;
import io.jumpmq.broker.queue.Settlement;
import io.jumpmq.broker.queue.Subscriber;
import io.jumpmq.broker.queue.Subscription;
import io.jumpmq.broker.queue.UnusedReason;
import io.jumpmq.broker.queue.WriteBehindLog;
import io.jumpmq.broker.runtime.DeathCounters.Strategy;
import io.jumpmq.broker.runtime.PendingGets.Get;
import io.jumpmq.metrics.DropReason;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A queue at work on this node: its core, the loop that is its home, and what reaches it from others. */
final class LocalQueue implements QueueLeader, QueueOutput {
    private static final long NEVER = Long.MAX_VALUE;

    private final QueueContext context;
    private final QueueRecord queue;
    private final Loop home;
    private final WriteBehindLog log;
    private final MessageQueue core;
    private final QueueDeletion deletion;

    /** When the earliest of the alarms that are set goes off. */
    private long alarmMillis = NEVER;

    private final QueueMemory memory;

    private final Receiver<Message> publish = this::onPublish;
    private final Receiver<Publication> publishTracked = this::onPublishTracked;
    private final Receiver<Delivery> acknowledge = this::onAcknowledge;
    private final Receiver<Runnable> run = this::onRun;
    private final Receiver<Runnable> runNow = this::runNow;
    private final Receiver<Get> get = this::onGet;
    private final Receiver<Loaded> load = this::onLoaded;

    private final DeadLetterPublisher deadLetters;

    /** By their numbers. Any thread; the queue knows those of them that it has taken on. */
    private final Map<Long, LocalConsumer> consumers = new ConcurrentHashMap<>();

    private final AtomicLong lastConsumer = new AtomicLong();

    private final PendingGets gets;

    /** Set by the core while its last consumer leaves, if it is an auto-delete queue. */
    private boolean hasLostLastConsumer;

    /** @param open opens the log, which answers to the given listener */
    LocalQueue(QueueContext context, QueueRecord queue, Loop home, Function<LogListener, MessageLog> open) {
        this.context = context;
        this.queue = queue;
        this.home = home;
        this.log = new WriteBehindLog(open.apply(this), context.queues().writeBehind(home));
        this.core = new MessageQueue(
                queue.name(),
                queue.settings(),
                this,
                log,
                context.commands().loop().nowMillis()); // Whose turn it is.
        this.deletion = new QueueDeletion(context, queue, home, core);
        this.deadLetters = new DeadLetterPublisher(context, queue, home, this::onDeadLetterAnswered, this::wake);
        this.memory = new QueueMemory(context.memory(), this::wake);
        this.gets = new PendingGets(core, home);
    }

    @Override
    public void start(Recovered recovered, long firstPosition) {
        runNow(() -> {
            core.recover(recovered);
            core.publishFrom(firstPosition);
        });
    }

    @Override
    public void continueFrom(long firstPosition) {
        core.publishFrom(firstPosition);
    }

    @Override
    public void logEverything(boolean on) {
        throw new UnsupportedOperationException();
    }

    @Override
    public long resign() {
        throw new UnsupportedOperationException();
    }

    @Override
    public void abandon() {
        throw new UnsupportedOperationException();
    }

    @Override
    public String name() {
        return queue.name();
    }

    @Override
    public QueueFigures figures() {
        return core.figures();
    }

    // What others ask, on their loops.

    @Override
    public void publish(Loop from, Message message) {
        from.send(home, publish, message);
    }

    @Override
    public void publish(Loop from, Publication publication) {
        from.send(home, publishTracked, publication);
    }

    @Override
    public long subscribe(Loop from, Subscription terms, Subscriber subscriber) {
        long number = lastConsumer.incrementAndGet();
        LocalConsumer consumer = new LocalConsumer(home, from, terms, subscriber);
        consumers.put(number, consumer);
        from.send(home, run, () -> {
            ConsumeOutcome outcome = deletion.isOpen()
                    ? core.check(consumer.consumer())
                    : queue.isDeleted() ? ConsumeOutcome.QUEUE_DELETED : ConsumeOutcome.QUEUE_UNREACHABLE;
            consumer.subscribed(outcome); // Before the first delivery.
            if (outcome == ConsumeOutcome.ACCEPTED) {
                core.add(consumer.consumer(), home.nowMillis());
            } else {
                consumers.remove(number);
            }
        });
        return number;
    }

    @Override
    public void credit(Loop from, long consumer, int count, boolean drain) {
        from.send(home, run, () -> {
            LocalConsumer known = consumers.get(consumer);
            if (known != null) {
                core.credit(known.consumer(), count, drain, home.nowMillis());
            }
        });
    }

    @Override
    public void requireCredit(Loop from, long consumer, boolean required) {
        from.send(home, run, () -> {
            LocalConsumer known = consumers.get(consumer);
            if (known != null) {
                known.creditRequired(required); // Before what it delivers by the new rule.
                core.requireCredit(known.consumer(), required, home.nowMillis());
            }
        });
    }

    @Override
    public void written(Loop from, long consumer, int bytes) {
        from.send(home, run, () -> {
            LocalConsumer known = consumers.get(consumer);
            if (known != null) {
                core.written(known.consumer(), bytes, home.nowMillis());
            }
        });
    }

    @Override
    public void unsubscribe(Loop from, long consumer, Receiver<Long> ended) {
        from.send(home, run, () -> {
            LocalConsumer known = consumers.remove(consumer);
            leave(ConsumerExit.LEFT, () -> home.send(from, ended, consumer), () -> {
                if (known != null) {
                    core.remove(known.consumer(), home.nowMillis());
                }
            });
        });
    }

    /** Lets consumers leave, and tells that they have: when the queue is gone, if it goes with the last one. */
    private void leave(ConsumerExit exit, Runnable tell, Runnable remove) {
        hasLostLastConsumer = false;
        remove.run();
        if (hasLostLastConsumer) {
            deletion.lastConsumerGone(exit, tell);
        } else {
            tell.run();
        }
    }

    @Override
    public void annotate(Loop from, Delivery delivery, MessageHeader header) {
        from.send(home, run, () -> core.annotate(delivery, header));
    }

    @Override
    public void settle(Loop from, Settlement how, Delivery delivery) {
        if (how == Settlement.ACK) {
            from.send(home, acknowledge, delivery); // It comes for each message: nothing is made for it.
        } else {
            settle(from, how, List.of(delivery));
        }
    }

    @Override
    public void settle(Loop from, Settlement how, List<Delivery> settled) {
        from.send(home, run, () -> {
            long now = home.nowMillis();
            switch (how) {
                case ACK -> settled.forEach(delivery -> core.acknowledge(delivery, now));
                case REJECT -> core.reject(settled, now);
                case REQUEUE -> core.requeue(settled, now);
                case RELEASE -> core.release(settled, now);
                case DEFER -> settled.forEach(delivery -> core.defer(delivery, now));
            }
        });
    }

    @Override
    public void close(
            Loop from, List<Long> leaving, List<Delivery> unsettled, ConsumerExit exit, Receiver<Integer> closed) {
        from.send(home, run, () -> {
            List<QueueConsumer> known = leaving.stream()
                    .map(consumers::remove)
                    .filter(Objects::nonNull)
                    .map(LocalConsumer::consumer)
                    .toList();
            leave(
                    exit,
                    () -> home.send(from, closed, unsettled.size()),
                    () -> core.remove(known, unsettled, home.nowMillis()));
        });
    }

    @Override
    public boolean serves(long consumer) {
        QueueConsumer active = core.activeConsumer();
        LocalConsumer known = consumers.get(consumer);
        return active == null || (known != null && known.consumer() == active);
    }

    @Override
    public void get(Loop from, boolean noAck, Receiver<QueueReply<Fetched>> answer) {
        from.send(home, get, new Get(from, noAck, answer));
    }

    @Override
    public void purge(Loop from, Receiver<QueueReply<Integer>> answer) {
        from.send(home, run, () -> {
            int purged = core.purge();
            context.counters().drops().count(DropReason.PURGED, queue, purged);
            home.send(from, answer, new QueueReply.Answered<>(purged));
        });
    }

    @Override
    public void touch(Loop from) {
        from.send(home, run, () -> core.touch(home.nowMillis()));
    }

    @Override
    public void stat(Loop from, Receiver<QueueReply<QueueStat>> answer) {
        from.send(home, run, () -> {
            QueueReply<QueueStat> reply =
                    deletion.isOpen() ? new QueueReply.Answered<>(stat()) : new QueueReply.Unreachable<>();
            home.send(from, answer, reply);
        });
    }

    private QueueStat stat() {
        return new QueueStat(core.ready(), core.dead(), core.consumers(), core.headTimestamp(), core.nextPosition());
    }

    @Override
    public void delete(Loop from, DeleteRequest request, Receiver<QueueReply<DeleteResult>> answer) {
        from.send(home, run, () -> {
            if (deletion.isOpen()) {
                deletion.request(request, stat(), result -> home.send(from, answer, new QueueReply.Answered<>(result)));
            } else {
                home.send(from, answer, new QueueReply.Unreachable<>());
            }
        });
    }

    @Override
    public void settingsChanged(Loop from) {
        from.send(home, run, () -> core.update(queue.settings(), home.nowMillis()));
    }

    @Override
    public void deleted(Loop from) {
        from.send(home, runNow, () -> {
            long dropped = core.delete();
            if (queue.isDeleted()) {
                context.counters().drops().count(DropReason.QUEUE_DELETED, queue, dropped);
            }
            memory.close();
            consumers.clear();
            deletion.deleted();
        });
    }

    // What reaches its loop.

    private void onGet(Get asked) {
        gets.add(asked);
        if (deletion.isProposed()) {
            deletion.hold(this::settle, 0);
        }
        settle();
    }

    @Override
    public void durable(long position) {
        log.durable(position);
        core.durable(position);
    }

    @Override
    public void loaded(Loaded loaded) {
        home.submit(load, loaded);
    }

    private void onLoaded(Loaded loaded) {
        if (!loaded.stops()) {
            context.counters()
                    .drops()
                    .count(DropReason.DAMAGED, queue, loaded.unreadable().size());
        }
        core.loaded(loaded, home.nowMillis());
        settle();
    }

    /** Takes the outcome of a dead letter, in a turn of its own: the queue may be at work. */
    private void onDeadLetterAnswered(QueueEntry entry, @Nullable DropReason failure) {
        home.send(home, run, () -> {
            boolean atLeastOnce = core.settings().deadLettersAtLeastOnce();
            if (failure != null
                    && (atLeastOnce || (failure == DropReason.DEAD_LETTER_UNREACHABLE && deletion.isOpen()))) {
                core.deadLetterFailed(entry, home.nowMillis());
                return;
            } else if (failure != null) {
                context.counters().drops().count(failure, queue, 1);
            }
            deadLetters.forget(entry);
            core.deadLettered(entry);
            if (atLeastOnce) {
                context.counters().deaths(home).confirmed();
            }
        });
    }

    /** Memory or credit for dead letters is available again. Any thread. */
    private void wake() {
        home.submit(run, () -> core.tick(home.nowMillis()));
    }

    /** Its {@code x-expires} counts from now. Any thread. */
    void renewLease() {
        home.submit(run, () -> core.touch(home.nowMillis()));
    }

    /** Memory is short. Any thread. */
    void pageOut() {
        home.submit(run, () -> core.pageOut(0));
    }

    /** The broker stops: {@link MessageQueue#noteSeen}. Any thread. */
    CompletableFuture<Long> noteSeen() {
        CompletableFuture<Long> seen = new CompletableFuture<>();
        home.submit(runNow, () -> {
            log.stop();
            long messages = core.messages();
            context.counters()
                    .drops()
                    .count(DropReason.SHUTDOWN, queue, messages - (queue.isRecoverable() ? core.persistent() : 0));
            seen.complete(core.noteSeen());
        });
        return seen;
    }

    private void onPublish(Message message) {
        if (deletion.isOpen()) {
            core.publish(message, null, home.nowMillis());
            settle();
        } else if (deletion.isProposed()) {
            deletion.hold(() -> onPublish(message), message.footprint());
        } else {
            context.counters()
                    .drops()
                    .count(queue.isDeleted() ? DropReason.QUEUE_DELETED : DropReason.UNREACHABLE, queue, 1);
        }
    }

    private void onPublishTracked(Publication publication) {
        if (deletion.isOpen()) {
            core.publish(publication.message(), new Ticket(publication, home), home.nowMillis());
            settle();
        } else if (deletion.isProposed()) {
            deletion.hold(() -> onPublishTracked(publication), publication.footprint());
        } else {
            publication.answer(home, queue.isDeleted() ? PublishOutcome.DELETED : PublishOutcome.UNREACHABLE);
        }
    }

    private record Ticket(Publication publication, Loop home) implements PublishTicket {
        @Override
        public void accepted() {
            publication.answer(home, PublishOutcome.ACCEPTED);
        }

        @Override
        public int unconfirmed() {
            return publication.unconfirmed();
        }

        @Override
        public void refused() {
            publication.answer(home, PublishOutcome.REFUSED);
        }
    }

    private void onAcknowledge(Delivery delivery) {
        if (deletion.isProposed()) {
            deletion.hold(() -> onAcknowledge(delivery), 0);
            return;
        }
        core.acknowledge(delivery, home.nowMillis());
        settle();
    }

    private void onRun(Runnable work) {
        if (deletion.isProposed()) {
            deletion.hold(() -> onRun(work), 0);
        } else {
            runNow(work);
        }
    }

    private void runNow(Runnable work) {
        work.run();
        settle();
    }

    /** After each piece of work: asks to be woken when the queue's next deadline comes, unless an earlier alarm is set. */
    private void settle() {
        if (!deletion.isProposed()) {
            gets.answer();
        }
        memory.update(core, home.nowMillis());
        long deadline = core.nextDeadline();
        if (deadline < alarmMillis) {
            alarmMillis = deadline;
            long now = home.nowMillis();
            home.schedule(() -> onAlarm(deadline), deadline > now ? deadline - now : 0);
        }
    }

    @Override
    public boolean isHere() {
        return true;
    }

    @Override
    public boolean isThrottled() {
        return memory.isThrottled();
    }

    private void onAlarm(long dueMillis) {
        if (dueMillis
                == alarmMillis) { // Else a later one is overtaken: if it set another, they would become ever more.
            alarmMillis = NEVER;
        }
        core.tick(home.nowMillis());
        settle();
    }

    @Override
    public boolean reserve(long bytes, long outstandingBytes) {
        return memory.reserve(bytes, outstandingBytes);
    }

    @Override
    public boolean hasDeadLetterCredit() {
        return deadLetters.hasCredit();
    }

    @Override
    public long keepBytes() {
        return context.memory().keepBytes();
    }

    @Override
    public int defaultDeliveryLimit() {
        return context.queues().defaultDeliveryLimit();
    }

    @Override
    public void died(DeathReason reason) {
        Strategy strategy = core.settings().deadLettersAtLeastOnce() ? Strategy.AT_LEAST_ONCE : Strategy.AT_MOST_ONCE;
        context.counters()
                .deaths(home)
                .died(
                        core.settings().quorum(),
                        core.settings().deadLetterExchange() == null ? Strategy.DISABLED : strategy,
                        reason);
    }

    @Override
    public void dropped(DeathReason reason) {
        context.counters().drops().count(reason.dropReason(), queue, 1);
    }

    @Override
    public void deadLetter(QueueEntry entry, DeathReason reason) {
        String exchange = String.valueOf(core.settings().deadLetterExchange());
        DeadLetter letter = DeadLetter.of(entry, reason, queue.name(), core.settings(), home.wallMillis());
        deadLetters.send(entry, letter, exchange);
    }

    @Override
    public void unused(UnusedReason reason) {
        switch (reason) {
            case LAST_CONSUMER_GONE -> hasLostLastConsumer = true;
            case EXPIRED -> deletion.expired();
        }
    }

    @Override
    public String toString() {
        return queue.toString();
    }
}

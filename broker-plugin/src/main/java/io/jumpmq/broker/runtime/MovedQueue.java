package io.jumpmq.broker.runtime;

import io.jumpmq.broker.catalog.QueueMove;
import io.jumpmq.broker.catalog.QueueMove.Step;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.QueueSite;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.message.MessageHeader;
import io.jumpmq.broker.queue.ConsumerExit;
import io.jumpmq.broker.queue.DeleteRequest;
import io.jumpmq.broker.queue.DeleteResult;
import io.jumpmq.broker.queue.Delivery;
import io.jumpmq.broker.queue.Fetched;
import io.jumpmq.broker.queue.HomeCongestion;
import io.jumpmq.broker.queue.Publication;
import io.jumpmq.broker.queue.QueueFigures;
import io.jumpmq.broker.queue.QueueLag;
import io.jumpmq.broker.queue.QueuePort;
import io.jumpmq.broker.queue.QueueReply;
import io.jumpmq.broker.queue.QueueReply.Answered;
import io.jumpmq.broker.queue.QueueStat;
import io.jumpmq.broker.queue.Settlement;
import io.jumpmq.broker.queue.Subscriber;
import io.jumpmq.broker.queue.Subscription;
import io.jumpmq.broker.queue.Transfer;
import io.jumpmq.metrics.DropReason;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A queue that has moved, or is moving. It is served at its new home. What is published goes to where the rest is, and so stays behind that;
 * in the last step it waits on its publisher's loop until nothing is left there.
 */
final class MovedQueue implements QueuePort {
    private static final long ASK_AGAIN_MILLIS = 1_000;

    private final QueueContext context;
    private final QueueRecord queue;

    /** By the ids of its sites. For the catalog's loop. */
    private Map<Long, QueuePort> ports;

    private volatile Places places;

    /** Of each loop. */
    private final List<WaitingPublishes> waiting;

    /** @param rest null: all is at home */
    private record Places(QueuePort home, @Nullable QueuePort rest, boolean isLastStep) {
        QueuePort last() {
            return rest == null ? home : rest;
        }
    }

    /** One that has been where it was declared. */
    MovedQueue(QueueContext context, QueueRecord queue, QueuePort declared) {
        this.context = context;
        this.queue = queue;
        this.ports = Map.of(queue.id(), declared);
        this.places = new Places(declared, null, false);
        this.waiting = context.loops().stream()
                .map(loop -> new WaitingPublishes(
                        loop, this::target, () -> context.counters().drops().count(DropReason.UNREACHABLE, queue, 1)))
                .toList();
    }

    private @Nullable QueuePort target() {
        Places now = places;
        return now.isLastStep ? null : now.last();
    }

    /** The catalog has it elsewhere, or its move has come further. On the catalog's loop. */
    void follow() {
        Map<Long, QueuePort> before = ports;
        Map<Long, QueuePort> now = new HashMap<>();
        QueueMove move = queue.move();
        QueuePort home = enter(queue.site(), now);
        QueuePort rest = move == null ? null : enter(move.from(), now);
        ports = now;
        boolean waitedBefore = places.isLastStep;
        places = new Places(home, rest, move != null && move.isLastStep());
        before.forEach((site, port) -> {
            if (!now.containsKey(site)) {
                context.queues().close(site, port);
            }
        });
        if (home instanceof LocalQueue local) {
            local.stay();
        }
        if (rest instanceof LocalQueue local) {
            local.depart(home);
        }
        waiting.forEach(WaitingPublishes::submitGoOn);
        if (rest != null && places.isLastStep && !waitedBefore) {
            leave(rest, queue.site().id());
        }
    }

    private QueuePort enter(QueueSite site, Map<Long, QueuePort> now) {
        QueuePort known = ports.get(site.id());
        QueuePort port = known == null ? context.queues().open(queue, site) : known;
        now.put(site.id(), port);
        return port;
    }

    // The last step: this node says when nothing more comes from it.

    /** What a loop has published is there when the queue answers it, or lost with its way there. */
    private void leave(QueuePort rest, long home) {
        AtomicInteger left = new AtomicInteger(context.loops().size());
        for (Loop loop : context.loops()) {
            loop.submit(
                    (QueuePort port) -> port.stat(loop, stat -> {
                        if (left.decrementAndGet() == 0) {
                            sayLeft(loop, home);
                        }
                    }),
                    rest);
        }
    }

    private void sayLeft(Loop loop, long home) {
        QueueMove move = queue.move();
        if (move != null
                && move.isLastStep()
                && queue.site().id() == home
                && !move.left().contains(context.incarnation().node())) {
            context.commands().stepMove(loop, queue, Step.LEAVE, outcome -> {
                if (outcome.failure() != null) {
                    loop.schedule(() -> sayLeft(loop, home), ASK_AGAIN_MILLIS);
                }
            });
        }
    }

    // Messages in.

    @Override
    public String name() {
        return queue.name();
    }

    @Override
    public QueuePort home() {
        return places.home;
    }

    @Override
    public void publish(Loop from, Message message) {
        waiting.get(from.index()).publish(message, null);
    }

    @Override
    public void publish(Loop from, Publication publication) {
        waiting.get(from.index()).publish(publication.message(), publication);
    }

    @Override
    public void take(Loop from, Transfer transfer, Publication publication) {
        home().take(from, transfer, publication);
    }

    @Override
    public boolean isThrottled() {
        Places now = places;
        return now.isLastStep ? isHolding() : now.last().isThrottled();
    }

    /** Not for all of the last step, which has no end while the old home is down: what is refused takes no room. */
    private boolean isHolding() {
        return waiting.stream().anyMatch(WaitingPublishes::isHolding);
    }

    @Override
    public boolean isHere() {
        Places now = places;
        return !now.isLastStep && now.last().isHere();
    }

    @Override
    public @Nullable HomeCongestion congestion() {
        Places now = places;
        if (now.isLastStep) {
            return isHolding() ? HomeCongestion.BUSY : null;
        }
        return now.last().congestion();
    }

    // Messages out.

    @Override
    public long subscribe(Loop from, Subscription terms, Subscriber subscriber) {
        return home().subscribe(from, terms, subscriber);
    }

    @Override
    public void credit(Loop from, long consumer, int count, boolean drain) {
        home().credit(from, consumer, count, drain);
    }

    @Override
    public void requireCredit(Loop from, long consumer, boolean required) {
        home().requireCredit(from, consumer, required);
    }

    @Override
    public void written(Loop from, long consumer, int bytes) {
        home().written(from, consumer, bytes);
    }

    @Override
    public void unsubscribe(Loop from, long consumer, Receiver<Long> ended) {
        home().unsubscribe(from, consumer, ended);
    }

    @Override
    public void settle(Loop from, Settlement how, Delivery delivery) {
        home().settle(from, how, delivery);
    }

    @Override
    public void settle(Loop from, Settlement how, List<Delivery> deliveries) {
        home().settle(from, how, deliveries);
    }

    @Override
    public void annotate(Loop from, Delivery delivery, MessageHeader header) {
        home().annotate(from, delivery, header);
    }

    @Override
    public void close(
            Loop from, List<Long> consumers, List<Delivery> unsettled, ConsumerExit exit, Receiver<Integer> closed) {
        home().close(from, consumers, unsettled, exit, closed);
    }

    @Override
    public boolean serves(long consumer) {
        return home().serves(consumer);
    }

    @Override
    public void get(Loop from, boolean noAck, Receiver<QueueReply<Fetched>> answer) {
        home().get(from, noAck, answer);
    }

    // The queue as a whole. The rest is asked first: what moves meanwhile may count twice, but is not overlooked.

    @Override
    public void purge(Loop from, Receiver<QueueReply<Integer>> answer) {
        Places now = places;
        if (now.rest == null) {
            now.home.purge(from, answer);
            return;
        }
        now.rest.purge(from, rest -> {
            if (rest instanceof Answered<Integer> there) {
                now.home.purge(
                        from,
                        reply -> answer.receive(
                                reply instanceof Answered<Integer> here
                                        ? new Answered<>(here.value() + there.value())
                                        : reply));
            } else {
                answer.receive(rest);
            }
        });
    }

    @Override
    public void stat(Loop from, Receiver<QueueReply<QueueStat>> answer) {
        Places now = places;
        if (now.rest == null) {
            now.home.stat(from, answer);
            return;
        }
        QueuePort rest = now.rest;
        rest.stat(from, reply -> {
            int ready = reply instanceof Answered<QueueStat> there
                    ? there.value().ready()
                    : rest.figures().ready(); // As was told last.
            now.home.stat(
                    from,
                    home -> answer.receive(
                            home instanceof Answered<QueueStat> here
                                    ? new Answered<>(here.value().and(ready))
                                    : home));
        });
    }

    @Override
    public void delete(Loop from, DeleteRequest request, Receiver<QueueReply<DeleteResult>> answer) {
        home().delete(from, request, answer);
    }

    @Override
    public void touch(Loop from) {
        home().touch(from);
    }

    @Override
    public QueueFigures figures() {
        Places now = places;
        return now.rest == null ? now.home.figures() : now.home.figures().and(now.rest.figures());
    }

    /** What has not come to its new home yet; null: all has. */
    @Nullable QueueFigures rest() {
        QueuePort rest = places.rest;
        return rest == null ? null : rest.figures();
    }

    @Override
    public QueueLag lag() {
        return places.last().lag();
    }

    @Override
    public void settingsChanged(Loop from) {
        ports.values().forEach(port -> port.settingsChanged(from));
    }

    @Override
    public void deleted(Loop from) {
        ports.forEach(context.queues()::close);
        ports = Map.of();
        places = new Places(home(), null, false);
        waiting.forEach(WaitingPublishes::submitGoOn);
    }

    @Override
    public String toString() {
        return queue.toString();
    }
}

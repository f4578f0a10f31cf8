package io.jumpmq.cluster.router;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.Publication;
import io.jumpmq.broker.queue.PublishOutcome;
import io.jumpmq.broker.queue.QueuePort;
import io.jumpmq.broker.runtime.Forwarder;
import io.jumpmq.cluster.router.CatalogFollower.Progress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a router's publishes on the right queue and in order while a ring changes.
 *
 * <p>A node refuses a publish as {@link PublishOutcome#STALE} if its own ring sends it elsewhere, and then all that follow
 * on that lane. The fence closes at the first such refusal, and also when a ring changes here, since a refusal may be on its
 * way. While it is closed, new messages wait. When nothing is in flight any more and the catalog has advanced, the refused
 * and the waiting messages are routed again and sent in their original order. Belongs to one loop.
 */
final class RingFence implements Forwarder {
    /** Publishers wait while more than this is unanswered. */
    private static final long MAX_BYTES = 16 << 20;

    private static final long POLL_MILLIS = 2;

    /** Refused messages are sent again after this time even by the same rings, which the next node may agree with. */
    private static final long RETRY_MILLIS = 1_000;

    private final Loop loop;
    private final Supplier<Progress> catalog;
    private final Runnable sync;
    private final List<Forward> waiting = new ArrayList<>();
    private long ringChanges;
    private long routedAt;
    private long round;
    private long sequence;
    private long bytes;
    private int inFlight;
    private boolean isClosed;

    /** Until then the fence waits for a ring change, after a refusal. */
    private long staleUntilMillis;

    /** @param sync has the router fetch the newest catalog */
    RingFence(Loop loop, Supplier<Progress> catalog, Runnable sync) {
        this.loop = loop;
        this.catalog = catalog;
        this.sync = sync;
    }

    @Override
    public void send(Publication publication, QueuePort[] queues, Function<Message, QueuePort[]> route) {
        Forward forward = new Forward(publication, queues.length, route);
        bytes += publication.footprint();
        Progress progress = catalog.get(); // After the routing: if no ring has changed by now, the route is current.
        if (!isClosed && progress.ringChanges() == ringChanges) {
            routedAt = progress.index();
            forward.sendTo(queues);
        } else {
            waiting.add(forward);
            close();
        }
    }

    private void close() {
        if (!isClosed) {
            isClosed = true;
            tryToOpen();
        }
    }

    private void tryToOpen() {
        Progress before = catalog.get();
        boolean isStillStale = before.ringChanges() == ringChanges && loop.nowMillis() < staleUntilMillis;
        if (inFlight > 0 || before.isChangingRing() || isStillStale) {
            loop.schedule(this::tryToOpen, POLL_MILLIS);
            return;
        }
        waiting.sort(Comparator.comparingLong(forward -> forward.order));
        List<QueuePort[]> routes = waiting.stream().map(Forward::remainingRoute).toList();
        if (catalog.get().ringChanges() != before.ringChanges()) {
            loop.schedule(this::tryToOpen, 0);
            return;
        }
        ringChanges = before.ringChanges();
        routedAt = before.index();
        round++;
        isClosed = false;
        staleUntilMillis = 0;
        for (int i = 0; i < routes.size(); i++) {
            waiting.get(i).sendTo(routes.get(i));
        }
        waiting.clear();
    }

    @Override
    public boolean isFull() {
        return bytes > MAX_BYTES;
    }

    @Override
    public long routedAt() {
        return routedAt;
    }

    @Override
    public long round() {
        return round;
    }

    /** One message, until each of its queues has given a final answer. */
    private final class Forward implements Publication.Settlement {
        private final Publication publication;
        private final int answersOwed;
        private final Function<Message, QueuePort[]> route;
        private final long order = sequence++;

        /** The queues that have given their final answer, and must not get the message again. */
        private List<QueuePort> answered = List.of();

        /** Those of the current attempt; a stale one is set to null. */
        private @Nullable QueuePort[] targets = {};

        private int open;
        private boolean isStale;
        private boolean isInSomeQueue;
        private PublishOutcome worst = PublishOutcome.ACCEPTED;

        Forward(Publication publication, int answersOwed, Function<Message, QueuePort[]> route) {
            this.publication = publication;
            this.answersOwed = answersOwed;
            this.route = route;
        }

        QueuePort[] remainingRoute() {
            return Arrays.stream(route.apply(publication.message()))
                    .filter(queue -> !answered.contains(queue))
                    .toArray(QueuePort[]::new);
        }

        void sendTo(QueuePort[] queues) {
            if (queues.length == 0) {
                worst = answered.isEmpty() ? PublishOutcome.DELETED : worst;
                finish();
                return;
            }
            targets = queues;
            open = queues.length;
            isStale = false;
            inFlight++;
            for (int i = 0; i < queues.length; i++) {
                queues[i].publish(
                        loop, new Publication(publication.message(), i, publication.unconfirmed(), 1, loop, this));
            }
        }

        @Override
        public void settled(Publication attempt, PublishOutcome outcome) {
            if (outcome == PublishOutcome.STALE) {
                targets = isStale ? targets : targets.clone(); // The publisher shares its array.
                targets[(int) attempt.sequenceNumber()] = null;
                isStale = true;
            } else {
                isInSomeQueue |= outcome == PublishOutcome.ACCEPTED;
                worst = outcome.compareTo(worst) > 0 ? outcome : worst;
            }
            if (--open > 0) {
                return;
            }
            inFlight--;
            if (isStale) {
                answered = Stream.concat(
                                answered.stream(), Arrays.stream(targets).filter(Objects::nonNull))
                        .toList();
                waiting.add(this);
                onRefusal();
            } else {
                finish();
            }
        }

        private void finish() {
            bytes -= publication.footprint();
            publication.answer(loop, worst);
            for (int i = 1; i < answersOwed; i++) {
                publication.answer(loop, isInSomeQueue ? PublishOutcome.ACCEPTED : worst);
            }
        }
    }

    private void onRefusal() {
        if (staleUntilMillis == 0) {
            staleUntilMillis = loop.nowMillis() + RETRY_MILLIS;
            sync.run();
        }
        close();
    }
}

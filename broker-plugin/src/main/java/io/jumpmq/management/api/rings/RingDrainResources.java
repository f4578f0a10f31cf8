package io.jumpmq.management.api.rings;

import io.jumpmq.broker.DrainProbe;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.broker.queue.stored.Remainder;
import io.jumpmq.management.api.common.Documents;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.common.ScatterGather;
import io.jumpmq.management.api.rings.document.DrainMarks;
import io.jumpmq.management.api.rings.document.DrainProgress;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Json;
import io.jumpmq.management.http.JsonRecords;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Node;
import io.jumpmq.ring.RingChange;
import io.jumpmq.watch.InternalErrors;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Lets a client wait until the queues that lost keys in a ring change have settled their messages from before the
 * change. The broker keeps no state for this. The client first fetches a <i>mark</i> for each queue, which is a
 * position above all those messages. It then polls with the marks until no message remains below them.
 *
 * <p>Every node must contribute to a mark, because each may have publishes in flight. Routers need not: once a queue's
 * node has applied the change, it refuses messages that a router has routed by an older ring.
 *
 * <p>A queue answers the request for its mark, and each poll, only once all replicas in sync have flushed its state. So
 * a failover can neither give an older message a position above the mark, nor restore one that was reported as settled.
 */
public final class RingDrainResources {
    /**
     * How long a node waits for a queue's reply. It is shorter than the time for which nodes wait for each other, so
     * that an error can name the queue.
     */
    private static final long QUEUE_TIMEOUT_MILLIS = 3_000;

    /**
     * How far the number of marks in a request may exceed the number of queues in the virtual host. This allows for
     * queues that have been deleted since.
     */
    private static final int MAX_DELETED_QUEUES = 10_000;

    private static final String QUEUES = "queues";
    private static final String NAME = "name";
    private static final String POSITION = "position";

    private final Node node;
    private final DrainProbe probe;
    private final Function<Call, List<ScatterGather.Part>> marks;
    private final Function<Call, List<ScatterGather.Part>> remainders;

    public RingDrainResources(Node node, ScatterGather gathering) {
        this.node = node;
        this.probe = new DrainProbe(node.broker());
        this.marks = gathering.each("/rings/{vhost}/{exchange}/history/{epoch}/marks", this::ownMarks);
        this.remainders = gathering.each("/rings/{vhost}/{exchange}/drained", this::ownRemainders);
    }

    public void addTo(Routes routes) {
        routes.get("/rings/{vhost}/{exchange}/history/{epoch}/marks", this::marks)
                .askLarge("/rings/{vhost}/{exchange}/drained", Call::visibleVhost, this::drained);
    }

    // Fetching the marks.

    private Answer marks(Call call) {
        RingChange<RingMember> change = RingResources.changeAt(call, RingResources.router(call));
        Set<String> queues = losers(change);
        // The nodes that have not applied the ring change in time can be ignored here: each of them answers the request
        // below with an error.
        List<String> unused = call.awaitAll();
        byte[] request = Json.write(Map.of(
                "epoch",
                change.after().epoch(),
                QUEUES,
                queues.stream().map(name -> Map.of(NAME, name)).toList()));
        Map<String, Long> highest = new TreeMap<>();
        for (ScatterGather.Part part : marks.apply(call.with(request))) {
            String from = "node '" + part.from().member().name() + "'";
            if (part.document() == null) {
                throw unreachable(from + " is not responding, or has not applied the change");
            }
            Map<String, @Nullable Object> positions = Listing.map(part.document());
            for (String queue : queues) {
                if (!(positions.get(queue) instanceof Number position)) {
                    throw unreachable(from + " cannot reach queue '" + queue + "'");
                }
                highest.merge(queue, position.longValue(), Math::max);
            }
        }
        return Answer.of(JsonRecords.write(marksOf(highest, queue -> true)));
    }

    private static DrainMarks marksOf(Map<String, Long> positions, Predicate<String> isWanted) {
        return new DrainMarks(positions.entrySet().stream()
                .filter(mark -> isWanted.test(mark.getKey()))
                .map(mark -> new DrainMarks.Mark(mark.getKey(), mark.getValue()))
                .toList());
    }

    private static Set<String> losers(RingChange<RingMember> change) {
        Set<String> queues = new TreeSet<>();
        for (RingMember from : change.movement().losing()) {
            if (from.destination() instanceof QueueRecord queue) {
                queues.add(queue.name());
            } else {
                throw HttpError.badRequest("exchange '" + Documents.name(from.destination())
                        + "' lost keys in this change; only queues can be waited for");
            }
        }
        return queues;
    }

    /**
     * For each requested queue, a position above all messages that this node has routed to it. A queue that does not
     * answer is left out.
     */
    private Answer ownMarks(Call call) {
        Fields request = call.json();
        long epoch = Call.await(node.broker()
                .commands()
                .look(unused -> RingResources.router(call).state().epoch()));
        if (epoch < request.number("epoch", 0)) {
            throw unreachable("node '" + node.name() + "' has not applied the change");
        }
        VirtualHost vhost = call.visibleVhost();
        Map<String, CompletableFuture<Long>> asked = new LinkedHashMap<>();
        for (Fields wanted : request.objects(QUEUES)) {
            String name = wanted.requiredText(NAME);
            QueueRecord queue = vhost.queue(name);
            asked.put(name, queue == null ? CompletableFuture.completedFuture(0L) : probe.mark(queue));
        }
        return Answer.of(answered(asked));
    }

    // Polling the progress.

    private Answer drained(Call call) {
        RingResources.router(call);
        Map<String, Long> positions = positions(call);
        VirtualHost vhost = call.visibleVhost();
        DrainMarks existing = marksOf(positions, queue -> vhost.queue(queue) != null);
        List<ScatterGather.Part> parts = remainders.apply(call.with(Json.write(JsonRecords.write(existing))));
        List<DrainProgress.Queue> queues = new ArrayList<>();
        positions.forEach((queue, mark) -> {
            Remainder remainder = newest(parts, queue);
            String state = vhost.queue(queue) == null ? DrainProgress.DELETED : state(remainder, mark);
            queues.add(new DrainProgress.Queue(queue, state, remainder == null ? null : remainder.before(mark)));
        });
        boolean isDrained = queues.stream()
                .map(DrainProgress.Queue::state)
                .allMatch(state -> state.equals(DrainProgress.DRAINED) || state.equals(DrainProgress.DELETED));
        return Answer.of(JsonRecords.write(new DrainProgress(isDrained, queues)));
    }

    /**
     * A queue's drain state, as the API reports it. The mark is outdated if the queue's next message would get a
     * position below it. That happens when the queue's leader has restarted or been replaced since it gave out the
     * mark.
     */
    private static String state(@Nullable Remainder remainder, long mark) {
        if (remainder == null) {
            return DrainProgress.UNREACHABLE;
        } else if (remainder.next() < mark) {
            return DrainProgress.MARK_OUTDATED;
        }
        return remainder.before(mark) == 0 ? DrainProgress.DRAINED : DrainProgress.DRAINING;
    }

    private static Map<String, Long> positions(Call call) {
        Fields request = call.json();
        request.require(QUEUES);
        int limit = MAX_DELETED_QUEUES + call.visibleVhost().queues().size();
        if (request.node().path(QUEUES).size() > limit) {
            throw HttpError.badRequest("a request can have at most " + limit + " marks: split it");
        }
        Map<String, Long> positions = new LinkedHashMap<>();
        for (Fields mark : request.objects(QUEUES)) {
            mark.require(POSITION);
            positions.merge(mark.requiredText(NAME), mark.number(POSITION, 0), Math::max);
        }
        return positions;
    }

    /**
     * The messages that remain in a queue; null if no node has answered for it. During a failover, two nodes may answer
     * for one queue, and the one that reports the higher position for the next message is believed.
     */
    private static @Nullable Remainder newest(List<ScatterGather.Part> parts, String queue) {
        return parts.stream()
                .map(part -> Listing.map(part.document()).get(queue))
                .filter(Objects::nonNull)
                .map(Listing::map)
                .map(one -> new Remainder(number(one, "oldest"), number(one, "next"), number(one, "messages")))
                .max(Comparator.comparingLong(Remainder::next))
                .orElse(null);
    }

    private static long number(Map<String, @Nullable Object> document, String field) {
        return ((Number) Objects.requireNonNull(document.get(field))).longValue();
    }

    /** For each requested queue that this node leads, the number of its messages and the range of their positions. */
    private Answer ownRemainders(Call call) {
        VirtualHost vhost = call.visibleVhost();
        Map<String, CompletableFuture<Map<String, Long>>> asked = new LinkedHashMap<>();
        for (String name : positions(call).keySet()) {
            QueueRecord queue = vhost.queue(name);
            if (queue != null) {
                asked.put(
                        name,
                        probe.remainder(queue)
                                .thenApply(left -> Map.of(
                                        "oldest", left.oldest(), "next", left.next(), "messages", left.messages())));
            }
        }
        return Answer.of(answered(asked));
    }

    /** The results that arrive in time, by queue. */
    private static <R> Map<String, R> answered(Map<String, CompletableFuture<R>> asked) {
        Call.await(CompletableFuture.allOf(asked.values().toArray(CompletableFuture<?>[]::new))
                .handle((unused, failure) -> InternalErrors.orElse("asking a queue", failure, true))
                .completeOnTimeout(false, QUEUE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS));
        Map<String, R> results = new LinkedHashMap<>();
        asked.forEach((queue, result) -> {
            if (result.isDone() && !result.isCompletedExceptionally()) {
                results.put(queue, result.join());
            }
        });
        return results;
    }

    private static HttpError unreachable(String reason) {
        return new HttpError(503, "unreachable", reason);
    }
}

package io.jumpmq.management.api.rings;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.LostOrder;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingOrdering;
import io.jumpmq.broker.catalog.RingWait;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.common.ScatterGather;
import io.jumpmq.management.api.rings.document.OrderLoss;
import io.jumpmq.management.api.rings.document.ReleasedQueues;
import io.jumpmq.management.api.rings.document.RingOrder;
import io.jumpmq.management.api.status.ReportedWait;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.JsonRecords;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Node;
import io.jumpmq.ring.RingChange;
import io.jumpmq.security.Permission.Operation;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The routes that show which queues of an ordered ring wait for which after a ring change, and that let an operator end
 * those waits.
 */
public final class RingOrderResources {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.ring");
    private static final int MAX_WAITS = 100;

    /**
     * In the map that {@code ownCounts} returns, this prefix marks the name of a waiting queue that has reached its
     * length limit.
     */
    private static final String FULL = "full/";

    private final Node node;
    private final RetirementResources retirements;
    private final Function<Call, List<ScatterGather.Part>> counts;

    RingOrderResources(Node node, ScatterGather gathering, RetirementResources retirements) {
        this.node = node;
        this.retirements = retirements;
        this.counts = gathering.each("waits of a ring", this::ownCounts);
    }

    void addTo(Routes routes) {
        retirements.addTo(routes);
        routes.post("/rings/{vhost}/{exchange}/release", Call::vhost, this::release);
    }

    /** The ordering of the request's ring; null if the ring is not ordered. */
    static @Nullable RingOrdering ordering(Call call) {
        return call.visibleVhost().requireExchange(call.at("exchange")).ordering();
    }

    private static List<ReportedWait> waits(Call call) {
        return ReportedWait.byExchange(call.visibleVhost()).getOrDefault(call.at("exchange"), List.of());
    }

    /** The fields of a ring's document that describe its ordering and its waits. */
    RingOrder document(Call call) {
        RingOrdering ordering = ordering(call);
        List<ReportedWait> waits = waits(call);
        Map<String, @Nullable Object> messages = new HashMap<>();
        if (!waits.isEmpty()) {
            counts.apply(call).forEach(part -> messages.putAll(Listing.map(part.document())));
        }
        List<String> waiting = ReportedWait.queues(waits);
        return new RingOrder(
                ordering != null,
                ordering == null ? null : Long.valueOf(ordering.timeoutMillis()),
                waiting.size(),
                waits.stream()
                        .limit(MAX_WAITS)
                        .map(wait -> document(wait, messages.get(id(wait))))
                        .toList(),
                retirements.documents(call),
                retirements.strandedDocuments(call),
                Math.max(0, waits.size() - MAX_WAITS),
                waiting.stream()
                        .filter(queue -> messages.containsKey(FULL + queue))
                        .toList(),
                lostOrders(call).stream().map(RingOrderResources::document).toList());
    }

    private static List<LostOrder> lostOrders(Call call) {
        return call.visibleVhost().ringWaits().lostOrders(call.at("exchange"));
    }

    /**
     * Describes how per-key order was lost after a change in the ring's history; null if it has been preserved so far.
     */
    static @Nullable OrderLoss lostOrder(Call call, RingChange<?> change) {
        return lostOrders(call).stream()
                .filter(lost -> change.before().epoch() < lost.ringEpoch()
                        && lost.ringEpoch() <= change.after().epoch())
                .findFirst()
                .map(RingOrderResources::document)
                .orElse(null);
    }

    private static OrderLoss document(LostOrder lost) {
        return new OrderLoss(
                lost.ringEpoch(),
                lost.atMillis(),
                lost.queue(),
                lost.cause().name().toLowerCase(Locale.ROOT));
    }

    private static RingOrder.Wait document(ReportedWait wait, @Nullable Object messages) {
        return new RingOrder.Wait(
                wait.waiting(),
                wait.ringWait().queue(),
                wait.ringWait().ringEpoch(),
                messages instanceof Number count ? count.longValue() : null,
                wait.isChained());
    }

    /**
     * Returns this node's message counts for a ring's waits, from the queues that it leads. For each wait, that is how
     * many older messages the keys' old queue must still settle. For each waiting queue at its length limit, it is the
     * number of ready messages.
     */
    private Answer ownCounts(Call call) {
        Map<String, Long> messages = new HashMap<>();
        waits(call).stream()
                .limit(MAX_WAITS)
                .forEach(wait -> wait.messages(node.broker(), call.visibleVhost())
                        .ifPresent(count -> messages.put(id(wait), count)));
        for (String name : ReportedWait.queues(waits(call))) {
            QueueRecord queue = call.visibleVhost().queue(name);
            QueueLeader leader = queue == null
                    ? null
                    : node.broker().queues().localQueue(queue.site().id());
            if (leader != null && leader.isGateFull()) {
                messages.put(FULL + name, (long) leader.figures().ready());
            }
        }
        return Answer.of(messages);
    }

    private static String id(ReportedWait wait) {
        return wait.ringWait().queueId() + "/" + wait.ringWait().epoch();
    }

    /**
     * Records that an operator has moved messages out of a queue while other queues of an ordered ring were waiting for
     * it to settle them. That can break the per-key order.
     */
    public static void recordMove(Call call, QueueRecord queue, List<RingWait> awaited) {
        LOG.warn(
                "user '{}' moved messages out of {} while an ordered ring waited for it:"
                        + " moved keys may be processed out of order",
                call.user().name(),
                queue);

        // The messages have moved, so the request succeeds even if the catalog cannot record this.
        var unused = call.broker()
                .commands()
                .administer(List.of(new Command.RecordLostOrder(queue.vhost(), awaited, LostOrder.Cause.MOVED)));
    }

    /**
     * Ends the ring's waits, so that the waiting queues deliver the moved keys at once. The user needs the same
     * permissions as for changing those queues' weights.
     */
    private Answer release(Call call) {
        VirtualHost vhost = call.vhost();
        String exchange = call.at("exchange");
        RingResources.router(call);
        call.require(vhost, Operation.READ, "exchange", exchange);
        List<String> queues = ReportedWait.queues(waits(call));
        queues.forEach(queue -> call.require(vhost, Operation.WRITE, "queue", queue));
        if (!queues.isEmpty()) {
            call.carryOut(new Command.ReleaseRing(vhost.name(), exchange));
            LOG.warn(
                    "user '{}' released the waiting queues of exchange '{}' in vhost '{}':"
                            + " moved keys may be processed out of order",
                    call.user().name(),
                    exchange,
                    vhost.name());
        }
        return Answer.of(JsonRecords.write(new ReleasedQueues(queues)));
    }
}

package io.jumpmq.management.api.rings;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Retirement;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.stats.QueueFigures;
import io.jumpmq.broker.queue.stats.RetirementProgress;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.common.Needs;
import io.jumpmq.management.api.common.ScatterGather;
import io.jumpmq.management.api.rings.document.RetiringQueue;
import io.jumpmq.management.api.rings.document.RingOrder;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Json;
import io.jumpmq.management.http.JsonRecords;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Node;
import io.jumpmq.security.Permission.Operation;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The routes that start, show and cancel {@linkplain Retirement retirements}. A retirement removes a queue from its
 * ring, and moves its messages to the queues that take over its keys.
 */
final class RetirementResources {
    private static final int MAX_STRANDED = 100;

    private final Node node;
    private final RingPauses pauses;
    private final Function<Call, List<ScatterGather.Part>> progress;
    private final Function<Call, List<ScatterGather.Part>> stranded;

    RetirementResources(Node node, ScatterGather gathering, RingPauses pauses) {
        this.node = node;
        this.pauses = pauses;
        this.progress = gathering.each("retirements of a ring", this::ownProgress);
        this.stranded = gathering.each("retired queues of a ring", this::ownStranded);
    }

    void addTo(Routes routes) {
        String path = "/rings/{vhost}/{exchange}/retirements";
        routes.get(path, call -> Answer.of(JsonRecords.write(documents(call))))
                .post(path, RingResources::requireChangeable, this::begin)
                .delete(path + "/{queue}", RingResources::requireChangeable, this::cancel);
    }

    /**
     * Starts to retire the requested queues. The user needs the permissions to change their weights, to consume from
     * them and to publish to the ring.
     */
    private Answer begin(Call call) {
        VirtualHost vhost = call.vhost();
        String exchange = call.at("exchange");
        Fields fields = call.json();
        JsonNode names = fields.node().path("queues");
        if (!names.isArray() || names.isEmpty() || !names.valueStream().allMatch(JsonNode::isTextual)) {
            throw HttpError.badRequest("missing queues: send {\"queues\": [\"QUEUE\"]}");
        }
        List<String> queues =
                names.valueStream().map(JsonNode::asText).distinct().toList();
        Needs.RETIREMENT.requireOnExchange(call, exchange);
        queues.forEach(queue -> Needs.RETIREMENT.requireOnQueue(call, queue));
        List<Command.Weight> weights = queues.stream()
                .map(queue -> new Command.Weight(DestinationKind.QUEUE, queue, 0))
                .toList();
        pauses.requireConsent(
                call, new Command.SetWeights(vhost.name(), exchange, weights, RingResources.ifEpoch(fields)));
        call.carryOut(new Command.RetireQueues(vhost.name(), exchange, queues, RingResources.ifEpoch(fields)));
        return Answer.of(JsonRecords.write(documents(call)));
    }

    private Answer cancel(Call call) {
        VirtualHost vhost = call.vhost();
        call.require(vhost, Operation.WRITE, "queue", call.at("queue"));
        call.carryOut(new Command.CancelRetirement(vhost.name(), call.at("exchange"), call.at("queue")));
        return Answer.done();
    }

    private static List<Retirement> retirements(Call call) {
        RingResources.router(call);
        return call.visibleVhost().retirements().of(call.at("exchange"));
    }

    /**
     * The documents of the ring's retirements, the oldest first. The message counts are null while a queue's leader
     * does not report them.
     */
    List<RetiringQueue> documents(Call call) {
        List<Retirement> all = retirements(call);
        Map<String, @Nullable Object> byQueue = new HashMap<>();
        if (!all.isEmpty()) {
            progress.apply(call.withoutQuery().withoutBody())
                    .forEach(part -> byQueue.putAll(Listing.map(part.document())));
        }
        return all.stream()
                .map(one -> document(call, one, byQueue.get(one.queue())))
                .toList();
    }

    private static RetiringQueue document(Call call, Retirement retirement, @Nullable Object reported) {
        return new RetiringQueue(
                retirement.queue(),
                retirement.ringEpoch(),
                retirement.hasDetour(),
                !retirement.binds().isEmpty(),
                defersExpiry(call, retirement),
                reported == null
                        ? new RetiringQueue.Progress(null, null, "the queue's leader has not reported", false)
                        : Json.recordOf(reported, RetiringQueue.Progress.class));
    }

    private static boolean defersExpiry(Call call, Retirement retirement) {
        QueueRecord queue = call.visibleVhost().queue(retirement.queue());
        return queue != null && call.visibleVhost().defersExpiry(queue);
    }

    /** The progress of the retiring queues that this node leads, by queue name. */
    private Answer ownProgress(Call call) {
        Map<String, Object> byQueue = new HashMap<>();
        for (Retirement retirement : retirements(call)) {
            QueueLeader leader = localLeader(call, retirement);
            RetirementProgress own = leader == null ? null : leader.retirementProgress();
            if (own != null) {
                byQueue.put(
                        retirement.queue(),
                        JsonRecords.write(
                                new RetiringQueue.Progress(own.moved(), own.left(), own.obstacle(), own.isBlocked())));
            }
        }
        return Answer.of(byQueue);
    }

    private @Nullable QueueLeader localLeader(Call call, Retirement retirement) {
        QueueRecord queue = call.visibleVhost().queue(retirement.queue());
        return queue == null
                ? null
                : node.broker().queues().localQueue(queue.site().id());
    }

    private static List<Retirement> finished(Call call) {
        return call.visibleVhost().retirements().finishedOf(call.at("exchange"));
    }

    /** The documents of the ring's retired queues that have received messages since, and have no consumer. */
    List<RingOrder.Stranded> strandedDocuments(Call call) {
        Map<String, @Nullable Object> byQueue = new TreeMap<>();
        if (!finished(call).isEmpty()) {
            stranded.apply(call.withoutQuery().withoutBody())
                    .forEach(part -> byQueue.putAll(Listing.map(part.document())));
        }
        return byQueue.values().stream()
                .limit(MAX_STRANDED)
                .map(one -> Json.recordOf(Listing.map(one), RingOrder.Stranded.class))
                .toList();
    }

    /** The part of {@link #strandedDocuments} for the queues that this node leads, by queue name. */
    private Answer ownStranded(Call call) {
        Map<String, Object> byQueue = new HashMap<>();
        for (Retirement retirement : finished(call)) {
            QueueLeader leader = localLeader(call, retirement);
            QueueFigures figures = leader == null ? null : leader.figures();
            if (figures != null && figures.ready() > 0 && figures.consumers() == 0) {
                byQueue.put(
                        retirement.queue(),
                        JsonRecords.write(new RingOrder.Stranded(
                                retirement.queue(), figures.ready(), defersExpiry(call, retirement))));
            }
        }
        return Answer.of(byQueue);
    }
}

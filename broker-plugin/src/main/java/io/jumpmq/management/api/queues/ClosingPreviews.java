package io.jumpmq.management.api.queues;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.management.api.common.Columns;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.common.ScatterGather;
import io.jumpmq.management.api.connections.ConnectionResources;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.stats.Statistics;
import io.jumpmq.session.ConnectionInfo;
import io.jumpmq.session.ConsumerInfo;
import io.jumpmq.text.Amounts;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tells what would be lost if some connections were closed: their exclusive queues, and the auto-delete queues that have no other
 * consumer. The request selects the connections by their {@code names}, or by their {@code user}.
 */
public final class ClosingPreviews {
    private static final Columns CONTENTS = Columns.of(List.of("messages", "consumers"));
    private static final int MAX_NAMED_QUEUES = 5;

    private record Loss(String queue, long messages) {}

    private final QueueDocuments queues;
    private final Statistics statistics;
    private final Function<Call, List<ScatterGather.Part>> uses;

    public ClosingPreviews(QueueDocuments queues, ScatterGather withRouters, Statistics statistics) {
        this.queues = queues;
        this.statistics = statistics;
        this.uses = withRouters.each("queues that depend on connections", this::usesHere);
    }

    public void addTo(Routes routes) {
        routes.ask("/connections-preview", call -> {}, this::preview);
    }

    /** Lists an exclusive queue once, and an auto-delete queue once for each consumer of the selected connections. */
    private Answer usesHere(Call call) {
        JsonNode body = call.json().node();
        Set<String> names =
                body.path("names").valueStream().map(JsonNode::asText).collect(Collectors.toSet());
        List<ConnectionInfo> selected = statistics.connections().stream()
                .filter(one -> names.contains(one.name())
                        || one.user().equals(body.path("user").textValue()))
                .filter(one -> ConnectionResources.maySee(call, one))
                .toList();
        Set<Object> owners = selected.stream().map(ConnectionInfo::id).collect(Collectors.toSet());
        Stream<QueueRecord> owned = call.visibleVhosts().stream()
                .flatMap(VirtualHost::ordinaryQueues)
                .filter(queue -> owners.contains(queue.owner()));
        Stream<QueueRecord> consumed = selected.stream()
                .flatMap(connection -> connection.channels().stream())
                .flatMap(channel -> channel.consumers().stream())
                .map(ConsumerInfo::queue)
                .filter(QueueRecord::autoDelete);
        return Answer.of(Stream.concat(owned, consumed)
                .map(queue -> Map.of("vhost", queue.vhost(), "name", queue.name()))
                .toList());
    }

    private Answer preview(Call call) {
        call.json().only("names", "user");
        List<Loss> losses = losses(call);
        long messages = losses.stream().mapToLong(Loss::messages).sum();
        String named = losses.stream().limit(MAX_NAMED_QUEUES).map(Loss::queue).collect(Collectors.joining(", "));
        String text = "This deletes " + Amounts.counted(messages, "message")
                + ", because exclusive and auto-delete queues end with their clients' connections: " + named
                + (losses.size() > MAX_NAMED_QUEUES ? " and " + (losses.size() - MAX_NAMED_QUEUES) + " more." : ".");
        return Answer.of(Map.of("messages_dropped", messages, "losses", losses.isEmpty() ? List.of() : List.of(text)));
    }

    /** The largest first. */
    private List<Loss> losses(Call call) {
        Map<QueueRecord, Long> counts = uses.apply(call).stream()
                .flatMap(part -> Listing.maps(part.document()).stream())
                .flatMap(use -> queueNamedIn(use, call))
                .collect(Collectors.groupingBy(queue -> queue, Collectors.counting()));
        return queues.inBatches(call.withoutQuery().withoutBody(), List.copyOf(counts.keySet()), CONTENTS)
                .flatMap(document -> queueNamedIn(document, call)
                        .filter(counts::containsKey)
                        .filter(queue -> queue.owner() != null
                                || counts.getOrDefault(queue, 0L) >= Listing.number(document, "consumers"))
                        .map(queue -> new Loss(queue.name(), Listing.number(document, "messages"))))
                .filter(loss -> loss.messages > 0)
                .sorted(Comparator.comparingLong(Loss::messages).reversed().thenComparing(Loss::queue))
                .toList();
    }

    /** Empty if that queue is gone. */
    private static Stream<QueueRecord> queueNamedIn(Map<String, @Nullable Object> document, Call call) {
        return Stream.ofNullable(call.broker().catalog().vhost(String.valueOf(document.get("vhost"))))
                .flatMap(vhost -> Stream.ofNullable(vhost.queue(String.valueOf(document.get("name")))));
    }
}

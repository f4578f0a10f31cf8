package io.jumpmq.management.api.queues;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.broker.OperatorChannel;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.management.api.common.ClusterDocuments;
import io.jumpmq.management.api.common.Columns;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.common.ScatterGather;
import io.jumpmq.management.api.connections.ConnectionResources;
import io.jumpmq.management.api.status.UnservedProblem;
import io.jumpmq.management.api.status.UnservedQueues;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Json;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.stats.SampleRanges;
import io.jumpmq.management.stats.Statistics;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Gathers the JSON documents of queues in batches. The node that runs a queue supplies its {@link QueueFields}. */
public final class QueueDocuments {
    private static final String DOCUMENTS = "queues";
    private static final String FIELDS = "fields";

    /** The most queues that are asked at once. Only their documents are in memory at the same time. */
    private static final int MAX_BATCH = 200;

    /** What a whole document takes while its batch is in memory, with the text in which another node has sent it. */
    private static final long BYTES_PER_DOCUMENT = 16_000;

    /** A batch takes at most this fraction of the memory that its request may use. */
    private static final int BATCHES_PER_LIMIT = 16;

    private final Node node;
    private final ScatterGather gathering;
    private final Statistics statistics;
    private final OperatorChannel channel;
    private final Function<Call, Answer> consumers;

    public QueueDocuments(Node node, ScatterGather gathering, Statistics statistics, OperatorChannel channel) {
        this.node = node;
        this.gathering = gathering;
        this.statistics = statistics;
        this.channel = channel;
        this.consumers = gathering.list("consumers of a queue", this::consumersHere, "consumer_tag");
        gathering.part(DOCUMENTS, this::answerOtherNode);
    }

    /**
     * The queues' documents with at least the needed fields, in the given order. A queue whose node does not respond is shown as
     * down, with only the catalog's fields.
     */
    public List<Map<String, @Nullable Object>> of(Call call, List<QueueRecord> queues, Columns needed) {
        return inBatches(call, queues, needed).toList();
    }

    /** As {@link #of}, but only one batch of documents is in memory at a time. */
    public Stream<Map<String, @Nullable Object>> inBatches(Call call, List<QueueRecord> queues, Columns needed) {
        return new Request(call).documents(queues, needed);
    }

    /** The source of one request's documents, which also name the problems of rings' queues. */
    Listing.Source<QueueRecord> withRingProblems(Call call) {
        Request request = new Request(call);
        return (queues, needed) -> needed.hasAny(UnservedProblem.FIELDS)
                ? request.documents(queues, needed).map(request::withRingProblem)
                : request.documents(queues, needed);
    }

    /** Whether an operator has paused a queue. It asks the queue's node. */
    boolean isPaused(Call call, QueueRecord queue) {
        return QueueFields.PAUSED.equals(of(call.withoutQuery(), List.of(queue), Columns.of(List.of("state")))
                .get(0)
                .get("state"));
    }

    /** What the batches of one request share. */
    private final class Request {
        private final Call call;
        private final SampleRanges ranges;

        /** The nodes that have not answered. They are not asked again, since each batch would wait for them. */
        private final Set<NodeId> silent = new HashSet<>();

        private @Nullable UnservedQueues unserved;
        private int reserved;

        Request(Call call) {
            this.call = call;
            this.ranges = SampleRanges.of(call);
        }

        Stream<Map<String, @Nullable Object>> documents(List<QueueRecord> queues, Columns needed) {
            long fitting = call.memory().limitBytes() / BATCHES_PER_LIMIT / BYTES_PER_DOCUMENT;
            int size = (int) Math.max(1, Math.min(fitting, Math.min(queues.size(), MAX_BATCH)));
            if (size > reserved) {
                call.memory().add(BYTES_PER_DOCUMENT * (size - reserved));
                reserved = size;
            }
            QueueFields fields = new QueueFields(node, statistics, channel, ranges, needed);
            return IntStream.iterate(0, from -> from < queues.size(), from -> from + size)
                    .mapToObj(from -> queues.subList(from, Math.min(queues.size(), from + size)))
                    .flatMap(batch -> batch(batch, needed, fields));
        }

        private Stream<Map<String, @Nullable Object>> batch(
                List<QueueRecord> queues, Columns needed, QueueFields fields) {
            Map<List<String>, Map<String, @Nullable Object>> told = askOtherNodes(queues, needed);
            Function<QueueRecord, Map<String, @Nullable Object>> own = fields.ask(queues.stream()
                    .filter(queue -> !told.containsKey(name(queue)))
                    .toList());
            return queues.stream().map(queue -> {
                Map<String, @Nullable Object> theirs = told.get(name(queue));
                Map<String, @Nullable Object> document = theirs == null ? own.apply(queue) : theirs;
                if (!node.broker().queues().runs(queue)) {
                    // This node's publishes that are still waiting for the queue's leader.
                    document.put("lag", ClusterDocuments.lag(queue.port().lag()));
                }
                return document;
            });
        }

        /** The fields are in the body, because a node of release 1.1 passes on the user's query and expects whole documents. */
        private Map<List<String>, Map<String, @Nullable Object>> askOtherNodes(
                List<QueueRecord> queues, Columns needed) {
            Map<NodeId, Call> questions = new HashMap<>();
            queues.stream()
                    .filter(queue -> !node.broker().queues().runs(queue))
                    .collect(Collectors.groupingBy(
                            queue -> queue.leaderNode().node(),
                            Collectors.mapping(QueueDocuments::name, Collectors.toList())))
                    .forEach((home, names) -> questions.put(
                            home, call.with(Json.write(Map.of(DOCUMENTS, names, FIELDS, needed.fields())))));
            questions.keySet().removeAll(silent);
            Map<NodeId, Object> answers = questions.isEmpty() ? Map.of() : gathering.ask(DOCUMENTS, questions);
            questions.keySet().stream()
                    .filter(home -> !answers.containsKey(home))
                    .forEach(silent::add);
            Map<List<String>, Map<String, @Nullable Object>> told = new HashMap<>();
            for (Object answer : answers.values()) {
                for (Map<String, @Nullable Object> document : Listing.maps(answer)) {
                    told.put(
                            List.of(String.valueOf(document.get("vhost")), String.valueOf(document.get("name"))),
                            document);
                }
            }
            return told;
        }

        Map<String, @Nullable Object> withRingProblem(Map<String, @Nullable Object> document) {
            UnservedProblem.addTo(document, this::unserved);
            return document;
        }

        private UnservedQueues unserved() {
            if (unserved == null) {
                unserved = UnservedQueues.gather(gathering, call);
            }
            return unserved;
        }
    }

    private static List<String> name(QueueRecord queue) {
        return List.of(queue.vhost(), queue.name());
    }

    private Answer answerOtherNode(Call call) {
        JsonNode question = call.json().node();
        List<QueueRecord> queues = asked(question);
        call.memory().add(BYTES_PER_DOCUMENT * queues.size());
        Columns needed = Columns.of(
                question.path(FIELDS).valueStream().map(JsonNode::asText).toList());
        QueueFields fields = new QueueFields(node, statistics, channel, SampleRanges.of(call), needed);
        return Answer.of(queues.stream().map(fields.ask(queues)).toList());
    }

    /** The queues that another node's request names, without those that this node does not run. */
    private List<QueueRecord> asked(JsonNode question) {
        List<QueueRecord> queues = new ArrayList<>();
        for (JsonNode name : question.path(DOCUMENTS)) {
            VirtualHost vhost = node.broker().catalog().vhost(name.path(0).asText());
            QueueRecord queue = vhost == null ? null : vhost.queue(name.path(1).asText());
            if (queue != null && node.broker().queues().runs(queue)) {
                queues.add(queue);
            }
        }
        return queues;
    }

    /** The consumers of the request's queue, from all nodes. */
    @Nullable Object consumers(Call call) {
        return consumers.apply(call.withoutQuery()).document();
    }

    private Answer consumersHere(Call call) {
        QueueRecord queue = call.visibleVhost().queue(call.at("name"));
        return Answer.of(
                queue == null ? List.of() : ConnectionResources.consumersOf(node, queue, statistics.connections()));
    }
}

package io.jumpmq.management.api.parameters;

import io.jumpmq.broker.ShovelWorkers;
import io.jumpmq.broker.ShovelWorkers.State;
import io.jumpmq.broker.ShovelWorkers.Status;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.catalog.ShovelSettings;
import io.jumpmq.broker.catalog.ShovelUri;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.common.ScatterGather;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Json;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Node;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** {@code /shovels}: the status of shovels, gathered from the nodes that run them. It contains no passwords. */
public final class ShovelResources {
    /** The name of a node's part of the list of shovels. */
    public static final String STATUSES = "shovels";

    private static final DateTimeFormatter TIMESTAMP =
            DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss", Locale.ROOT).withZone(ZoneOffset.UTC);
    private static final String NO_NODE = "no reachable node runs it";

    private final Node node;
    private final Function<Call, List<ScatterGather.Part>> statuses;
    private final Function<Call, List<ScatterGather.Part>> pausedSources;
    private final Function<Call, List<ScatterGather.Part>> restarts;
    private final Function<Call, List<ScatterGather.Part>> backlogs;

    public ShovelResources(Node node, ScatterGather gathering) {
        this.node = node;
        this.statuses = gathering.each(STATUSES, this::ownStatuses);
        this.pausedSources = gathering.each("paused shovel sources", this::ownPausedSources);
        this.restarts = gathering.each("restart shovel", this::restartOwn);
        this.backlogs = gathering.each(
                "shovel backlogs",
                call -> BufferedMessages.part(node, call.isMonitor() ? selected(call) : List.of(changeable(call))));
    }

    public void addTo(Routes routes) {
        String one = "/shovels/vhost/{vhost}/{name}";
        routes.get("/shovels", this::list)
                .get("/shovels/{vhost}", this::list)
                .get(one, this::show)
                .get(one + "/deletion", this::previewDeletion)
                .delete(one, this::delete)
                .delete(one + "/restart", this::restart);
    }

    /** The shovels that the path names: all, those of a virtual host, or exactly one. */
    private List<Shovel> selected(Call call) {
        call.requireMonitor();
        if (!call.path().containsKey("vhost")) {
            return node.broker().catalog().shovels();
        } else if (!call.path().containsKey("name")) {
            return call.visibleVhost().shovels();
        }
        return List.of(named(call, call.visibleVhost()));
    }

    private static Shovel named(Call call, VirtualHost vhost) {
        Shovel shovel = vhost.shovel(call.at("name"));
        if (shovel == null) {
            throw HttpError.notFound();
        }
        return shovel;
    }

    private Answer list(Call call) {
        return Listing.of(
                call, documents(call, selected(call)), shovel -> String.valueOf(shovel.get("name")), shovel -> shovel);
    }

    /**
     * Responds with one shovel's status. RabbitMQ responds with the runtime parameter here, so the document has that
     * parameter's fields too, and its value if the user may manage the shovel.
     */
    private Answer show(Call call) {
        Shovel shovel = selected(call).get(0);
        Map<String, @Nullable Object> document =
                documents(call, List.of(shovel)).get(0);
        document.put("component", RuntimeParameters.SHOVEL);
        if (ManagedVhosts.include(call, shovel.vhost())) {
            ShovelSettings settings = shovel.settings();
            Map<String, @Nullable Object> value = Json.of(shovel.definition());
            value.put(
                    "src-uri",
                    withoutPasswords(value.get("src-uri"), settings.source().end()));
            value.put(
                    "dest-uri",
                    withoutPasswords(value.get("dest-uri"), settings.target().end()));
            document.put("value", value);
        }
        return Listing.of(call, document);
    }

    private static Object withoutPasswords(@Nullable Object given, ShovelSettings.End end) {
        List<String> uris = end.uris().stream().map(ShovelUri::shown).toList();
        return given instanceof List ? uris : uris.get(0);
    }

    private static Shovel changeable(Call call) {
        return named(call, ManagedVhosts.requireChangeable(call));
    }

    private Answer previewDeletion(Call call) {
        Shovel shovel = changeable(call);
        BufferedMessages buffered = buffered(call, List.of(shovel));
        Map<String, @Nullable Object> document = new LinkedHashMap<>();
        document.put("backlog", buffered.count(shovel));
        document.put("description", buffered.describeDeletion(shovel));
        return Answer.of(document);
    }

    private BufferedMessages buffered(Call call, List<Shovel> shovels) {
        boolean hasBuffers = shovels.stream().anyMatch(shovel -> shovel.sourceExchange() != null);
        return new BufferedMessages(node, hasBuffers ? backlogs.apply(call.withoutQuery()) : List.of());
    }

    /** Deletes a shovel. As in RabbitMQ, deleting a missing one succeeds. */
    private Answer delete(Call call) {
        Command deletion =
                new Command.DeleteShovel(ManagedVhosts.requireChangeable(call).name(), call.at("name"));
        try {
            call.carryOut(deletion);
        } catch (HttpError e) {
            // A missing shovel is no error. The cluster decides that, because this node's catalog may be out of date.
            if (e.status() != 404) {
                throw e;
            }
        }
        return Answer.done();
    }

    /**
     * Restarts a shovel on the node that runs it. The request also succeeds if all nodes answer and none runs the
     * shovel yet, because it is then about to start.
     */
    private Answer restart(Call call) {
        ManagedVhosts.requireChangeable(call);
        List<ScatterGather.Part> parts = restarts.apply(call);
        if (parts.stream().anyMatch(part -> part.document() == null)
                && parts.stream().noneMatch(part -> Boolean.TRUE.equals(part.document()))) {
            throw new HttpError(503, "unreachable", "cannot restart the shovel: " + NO_NODE);
        }
        return Answer.done();
    }

    private Answer restartOwn(Call call) {
        Shovel shovel = changeable(call);
        ShovelWorkers workers = node.broker().shovels();
        boolean isOwn = workers.status(shovel) != null;
        workers.restart(shovel);
        return Answer.of(isOwn);
    }

    private List<Map<String, @Nullable Object>> documents(Call call, List<Shovel> shovels) {
        List<ScatterGather.Part> parts = shovels.isEmpty() ? List.of() : statuses.apply(call.withoutQuery());
        Map<String, Map<String, @Nullable Object>> reported = merged(parts);
        notePausedSources(call, reported.values());
        State state = parts.stream().allMatch(part -> part.from().isReachable()) ? State.STARTING : State.TERMINATED;
        Status unreported = new Status(state, NO_NODE, "", node.clock().nowMillis(), 0, 0, 0, 0, OptionalLong.empty());
        BufferedMessages buffered = buffered(call, shovels);
        List<Map<String, @Nullable Object>> documents = new ArrayList<>();
        for (Shovel shovel : shovels) {
            Map<String, @Nullable Object> document = Objects.requireNonNullElseGet(
                    reported.get(key(shovel.vhost(), shovel.name())), () -> document(shovel, unreported, ""));
            document.put("backlog", buffered.count(shovel));
            document.put("permitted", ManagedVhosts.mayChange(call, shovel.vhost()));
            documents.add(document);
        }
        return documents;
    }

    /** The documents that the nodes have reported, one for each shovel. */
    public static Map<String, Map<String, @Nullable Object>> merged(List<ScatterGather.Part> parts) {
        Map<String, Map<String, @Nullable Object>> reported = new HashMap<>();
        for (ScatterGather.Part part : parts) {
            for (Map<String, @Nullable Object> one : Listing.maps(part.document())) {
                // While a shovel moves to another node, the old node may still report it as ended.
                reported.merge(
                        key(one.get("vhost"), one.get("name")),
                        one,
                        (first, second) -> "terminated".equals(first.get("state")) ? second : first);
            }
        }
        return reported;
    }

    /** When the shovel of a document entered its state, in milliseconds since 1970. */
    public static long sinceMillis(Map<String, @Nullable Object> document) {
        return Instant.from(TIMESTAMP.parse(String.valueOf(document.get("timestamp"))))
                .toEpochMilli();
    }

    private static String key(@Nullable Object vhost, @Nullable Object name) {
        return Json.text(List.of(String.valueOf(vhost), String.valueOf(name)));
    }

    /** Marks the running shovels whose source queue is paused as blocked. Only a queue's leader knows of its pause. */
    private void notePausedSources(Call call, Collection<Map<String, @Nullable Object>> documents) {
        Map<String, Map<String, @Nullable Object>> running = new HashMap<>();
        documents.stream()
                .filter(document -> "running".equals(document.get("state")))
                .forEach(document -> running.put(key(document.get("vhost"), document.get("name")), document));
        List<ScatterGather.Part> parts = running.isEmpty() ? List.of() : pausedSources.apply(call.withoutQuery());
        for (ScatterGather.Part part : parts) {
            for (Map<String, @Nullable Object> paused : Listing.maps(part.document())) {
                Map<String, @Nullable Object> document = running.get(key(paused.get("vhost"), paused.get("name")));
                if (document != null && Objects.equals(document.get("src_uri"), paused.get("src_uri"))) {
                    document.put("state", "blocked");
                    document.put("blocked_status", "blocked");
                    document.put("reason", paused.get("reason"));
                }
            }
        }
    }

    /** Lists the permanent shovels' sources that are paused queues which this node leads. */
    private Answer ownPausedSources(Call call) {
        List<Map<String, String>> paused = new ArrayList<>();
        for (Shovel shovel : selected(call)) {
            ShovelSettings.Source source = shovel.settings().source();
            String name = Objects.requireNonNullElseGet(source.end().queue(), shovel::bufferName);
            for (ShovelUri uri : source.end().uris()) {
                VirtualHost vhost = uri.isLocal() ? node.broker().catalog().vhost(uri.vhost()) : null;
                QueueRecord queue = vhost == null ? null : vhost.queue(name);
                if (queue != null && !source.isOneTime() && isPausedHere(queue)) {
                    String reason = "source " + queue + " is paused: resume it";
                    paused.add(Map.of(
                            "vhost", shovel.vhost(), "name", shovel.name(), "src_uri", uri.shown(), "reason", reason));
                }
            }
        }
        return Answer.of(paused);
    }

    private boolean isPausedHere(QueueRecord queue) {
        QueueLeader leader = node.broker().queues().localQueue(queue.site().id());
        return leader != null && leader.pausePeriod() != null;
    }

    private Answer ownStatuses(Call call) {
        List<Map<String, @Nullable Object>> own = new ArrayList<>();
        for (Shovel shovel : selected(call)) {
            Status status = node.broker().shovels().status(shovel);
            if (status != null) {
                own.add(document(shovel, status, node.name()));
            }
        }
        return Answer.of(own);
    }

    private static Map<String, @Nullable Object> document(Shovel shovel, Status status, String nodeName) {
        ShovelSettings settings = shovel.settings();
        String state = status.state().name().toLowerCase(Locale.ROOT);
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("name", shovel.name());
        map.put("vhost", shovel.vhost());
        map.put("type", "dynamic");
        map.put("node", nodeName);
        map.put("timestamp", TIMESTAMP.format(Instant.ofEpochMilli(status.sinceMillis())));
        map.put("state", state);
        if (status.state() == State.TERMINATED || status.state() == State.FLOW) {
            map.put("reason", status.reason());
        }
        if (status.state() != State.TERMINATED && status.state() != State.STARTING) {
            map.put("blocked_status", state);
        }
        if (!status.warning().isEmpty()) {
            map.put("warning", status.warning());
        }
        describe(map, "src_", settings.source().end(), status.sourceUri());
        describe(map, "dest_", settings.target().end(), status.targetUri());
        map.put("forwarded", status.forwarded());
        map.put("pending", status.pending());
        map.put("remaining", remaining(status, status.pending()));
        map.put("remaining_unacked", remaining(status, 0));
        return map;
    }

    private static Object remaining(Status status, long received) {
        return status.remaining().isEmpty()
                ? "unlimited"
                : Math.max(0, status.remaining().getAsLong() - received);
    }

    private static void describe(Map<String, @Nullable Object> map, String side, ShovelSettings.End end, int uri) {
        // The running shovel may still report an index into the URI list of a definition that has since been replaced.
        map.put(side + "uri", end.uris().get(uri < end.uris().size() ? uri : 0).shown());
        map.put(side + "protocol", end.protocol());
        map.computeIfAbsent(side + "queue", absent -> end.queue());
        map.computeIfAbsent(side + "exchange", absent -> end.exchange());
        map.computeIfAbsent(side + "exchange_key", absent -> end.exchangeKey());
    }
}

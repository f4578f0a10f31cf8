package io.jumpmq.management.api.common;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.HttpMemory;
import io.jumpmq.management.http.Json;
import io.jumpmq.management.http.RequestScheduler;
import io.jumpmq.management.node.Node;
import io.jumpmq.security.Principal;
import io.jumpmq.value.AmqpException;
import io.jumpmq.watch.InternalErrors;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds an API response from partial responses, called parts, that all nodes of a cluster contribute. The node that
 * receives a request forwards it to the others on behalf of the same user, and merges their responses with its own. A
 * single node simply responds by itself.
 *
 * <p>The threads that answer forwarded requests never ask other nodes, so nodes cannot deadlock by waiting for each
 * other.
 */
public final class ScatterGather {
    private static final int OK = 200;
    private static final int NOT_FOUND = 404;
    private static final String REASON = "X-Reason";

    /** How long {@link #promptly} waits for other nodes. */
    private static final long PROMPT_MILLIS = 3_000;

    private final Node node;
    private final Cluster cluster;
    private final Map<String, Function<Call, Answer>> parts;
    private final RouterRequests routerRequests;
    private final boolean asksRouters;

    /**
     * One node's part of a response.
     *
     * @param document null if the node is unreachable, has responded with an error, or has returned no document
     */
    public record Part(MemberState from, @Nullable Object document) {}

    /** Starts to answer other nodes' requests on {@code threads}. */
    public ScatterGather(Node node, RequestScheduler threads, HttpMemory memory) {
        this.node = node;
        this.cluster = node.cluster();
        this.parts = new ConcurrentHashMap<>();
        this.routerRequests = new RouterRequests();
        this.asksRouters = false;
        cluster.answerWith(bytes -> CompletableFuture.completedFuture(bytes)
                .thenApplyAsync(Json::read, threads.executor(null))
                .thenCompose(question -> {
                    Principal user = ForwardedUser.read(question, node.broker().catalog());
                    return CompletableFuture.supplyAsync(() -> answer(question, user, memory), threads.executor(user));
                }));
    }

    private ScatterGather(ScatterGather ofNodes) {
        this.node = ofNodes.node;
        this.cluster = ofNodes.cluster;
        this.parts = ofNodes.parts;
        this.routerRequests = ofNodes.routerRequests;
        this.asksRouters = true;
    }

    /**
     * A variant that also asks the routers, for data about clients and their traffic. The routers' parts follow those
     * of the nodes.
     */
    public ScatterGather withRouters() {
        return new ScatterGather(this);
    }

    // Requests to all nodes.

    /** Returns a function that gathers the parts of all nodes, in the order of their names. */
    public Function<Call, List<Part>> each(String name, Function<Call, Answer> part) {
        parts.put(name, part);
        return call -> gather(name, part, call);
    }

    /**
     * Gathers several registered parts from all nodes at once, for a response that a silent node must not hold up. A
     * node's part has no document if it takes over three seconds.
     *
     * @return the nodes' parts by name; none for a name that was not asked for
     */
    public Function<String, List<Part>> promptly(Call call, List<String> names) {
        List<MemberState> members = cluster.members();
        List<MemberState> routers = routers();
        Map<String, Map<NodeId, CompletableFuture<Reply>>> replies = new LinkedHashMap<>();
        for (String name : names) {
            Map<NodeId, CompletableFuture<Reply>> ofName = scatter(name, call, members, routers);
            ofName.replaceAll((from, reply) -> reply.orTimeout(PROMPT_MILLIS, TimeUnit.MILLISECONDS));
            replies.put(name, ofName);
        }
        List<MemberState> asked =
                Stream.concat(members.stream(), routers.stream()).toList();
        Map<String, List<Part>> gathered = new LinkedHashMap<>();
        replies.forEach((name, ofName) -> gathered.put(
                name, collect(asked, Objects.requireNonNull(parts.get(name)).apply(call), ofName)));
        return name -> gathered.getOrDefault(name, List.of());
    }

    /** The documents of a registered part from the routers that answer in time. */
    public List<Object> ofRouters(String name, Call call) {
        List<Object> documents = new ArrayList<>();
        for (CompletableFuture<Reply> future : scatter(
                        name, call, List.of(), others(node.broker().routers().peers()))
                .values()) {
            Reply reply = await(future);
            if (reply != null && reply.status == OK && reply.document != null) {
                documents.add(reply.document);
            }
        }
        return documents;
    }

    /** Returns a function that runs an action on all reachable nodes. */
    public Consumer<Call> everywhere(String name, Function<Call, Answer> part) {
        parts.put(name, part);
        return call -> gather(name, part, call);
    }

    /**
     * Returns a handler that merges all nodes' parts into one response. {@code merge} receives the user's request, and
     * the parts in the order of the nodes' names.
     */
    public Function<Call, Answer> all(
            String name,
            Function<Call, Answer> part,
            Function<Call, Call> asked,
            BiFunction<Call, List<Part>, Answer> merge) {
        parts.put(name, part);
        return call -> isAlone() ? part.apply(call) : merge.apply(call, gather(name, part, asked.apply(call)));
    }

    /** Returns a handler for a list to which each node contributes its own items. */
    public Function<Call, Answer> list(String name, Function<Call, Answer> part, String... order) {
        return all(
                name,
                part,
                call -> Listing.ofPart(call, List.of(order)),
                (call, all) -> Listing.merged(call, all, List.of(order)));
    }

    /**
     * Returns a handler for a list of objects that exist on all nodes, whose statistics are summed over the nodes.
     *
     * @param key the fields that identify an object and give the list's default order
     */
    public Function<Call, Answer> counted(String name, Function<Call, Answer> part, String... key) {
        return all(
                name,
                part,
                Listing::ofShared,
                (call, all) -> Listing.shared(call, ClusterTotals.ofThings(all, List.of(key)), List.of(key)));
    }

    /** Returns a handler for one object that exists on all nodes, whose statistics are summed over the nodes. */
    public Function<Call, Answer> counted(String name, Function<Call, Answer> part) {
        return all(name, part, Listing::ofPart, (call, all) -> Listing.of(call, ClusterTotals.ofDocuments(all)));
    }

    /**
     * Returns a handler for an object that only one node has. It looks on this node first, and then asks the others.
     */
    public Function<Call, Answer> any(String name, Function<Call, Answer> part) {
        parts.put(name, part);
        return call -> {
            try {
                return part.apply(call);
            } catch (HttpError e) {
                if (e.status() != NOT_FOUND || isAlone()) {
                    throw e;
                }
                return anyOther(name, call);
            }
        };
    }

    private Answer anyOther(String name, Call call) {
        List<MemberState> members = cluster.members();
        List<MemberState> routers = routers();
        Map<NodeId, CompletableFuture<Reply>> replies = scatter(name, call, members, routers);
        HttpError failure = HttpError.notFound();
        for (MemberState member :
                Stream.concat(members.stream(), routers.stream()).toList()) {
            CompletableFuture<Reply> future = replies.get(member.member().id());
            if (future != null && member.isReachable()) {
                Reply reply = await(future);
                if (reply == null) {
                    failure = unanswered(member); // That node may have the object, and may have acted on it.
                } else if (reply.status != NOT_FOUND) {
                    return reply.answer();
                }
            }
        }
        throw failure;
    }

    /** Returns a handler that runs on the node named in the path. */
    public Function<Call, Answer> named(String name, Function<Call, Answer> part) {
        parts.put(name, part);
        return call -> {
            String wanted = call.at("name");
            if (wanted.equals(node.name())) {
                return part.apply(call);
            }
            MemberState member = cluster.members().stream()
                    .filter(one -> one.member().name().equals(wanted))
                    .findFirst()
                    .orElseThrow(HttpError::notFound);
            Reply reply = await(ask(member, name, call));
            if (reply == null) {
                throw new HttpError(503, "unreachable", "node '" + wanted + "' is not responding");
            }
            return reply.answer();
        };
    }

    /**
     * Sends each of several nodes its own request, and returns their documents. Nodes that fail to respond are left
     * out.
     */
    public Map<NodeId, Object> ask(String name, Map<NodeId, Call> calls) {
        Map<NodeId, CompletableFuture<Reply>> replies = new LinkedHashMap<>();
        for (MemberState member : others(cluster.members())) {
            Call call = calls.get(member.member().id());
            if (call != null) {
                replies.put(member.member().id(), ask(member, name, call));
            }
        }
        Map<NodeId, Object> documents = new LinkedHashMap<>();
        replies.forEach((member, future) -> {
            Reply reply = await(future);
            if (reply != null && reply.status == OK && reply.document != null) {
                documents.put(member, reply.document);
            }
        });
        return documents;
    }

    /**
     * Forwards a request to another node. The result is empty if that node is known to be unreachable, or lacks the
     * handler or the object.
     *
     * @throws HttpError {@link HttpError#unanswered} if the request was sent and no response came; or the other node's error
     */
    Optional<Answer> forward(String name, NodeId to, Call call) {
        for (MemberState member : others(cluster.members())) {
            if (member.member().id().equals(to) && member.isReachable()) {
                Reply reply = await(ask(member, name, call));
                if (reply == null) {
                    throw unanswered(member);
                }
                boolean isMissing = reply.status == NOT_FOUND
                        && reply.reason.equals(HttpError.notFound().reason());
                return isMissing ? Optional.empty() : Optional.of(reply.answer());
            }
        }
        return Optional.empty();
    }

    private static HttpError unanswered(MemberState member) {
        return HttpError.unanswered("unreachable", "node '" + member.member().name() + "' is not responding");
    }

    /** Registers a handler that {@link #ask(String, Map)} and {@link #forward} can call by name. */
    public void part(String name, Function<Call, Answer> part) {
        parts.put(name, part);
    }

    private List<MemberState> others(List<MemberState> members) {
        return members.stream()
                .filter(member -> !member.member().id().equals(cluster.self()))
                .toList();
    }

    private List<MemberState> routers() {
        return asksRouters ? others(node.broker().routers().peers()) : List.of();
    }

    private boolean isAlone() {
        return cluster.members().size() == 1 && routers().isEmpty();
    }

    private Map<NodeId, CompletableFuture<Reply>> scatter(
            String name, Call call, List<MemberState> members, List<MemberState> routers) {
        Map<NodeId, CompletableFuture<Reply>> replies = new LinkedHashMap<>();
        others(members).forEach(member -> replies.put(member.member().id(), ask(member, name, call)));
        if (!routers.isEmpty()) {
            replies.putAll(routerRequests.send(routers, router -> ask(router, name, call)));
        }
        return replies;
    }

    private List<Part> gather(String name, Function<Call, Answer> part, Call call) {
        List<MemberState> members = cluster.members();
        List<MemberState> routers = routers();
        Map<NodeId, CompletableFuture<Reply>> replies = scatter(name, call, members, routers);
        return collect(Stream.concat(members.stream(), routers.stream()).toList(), part.apply(call), replies);
    }

    private List<Part> collect(List<MemberState> members, Answer own, Map<NodeId, CompletableFuture<Reply>> replies) {
        List<Part> all = new ArrayList<>();
        for (MemberState member : members) {
            CompletableFuture<Reply> future = replies.get(member.member().id());
            if (member.member().id().equals(cluster.self())) {
                all.add(new Part(member, ListResponse.materialize(own.document())));
            } else {
                Reply reply = future == null ? null : await(future);
                all.add(new Part(member, reply == null || reply.status != OK ? null : reply.document));
            }
        }
        return all;
    }

    // The requests and replies between nodes.

    /** Another node's response. */
    private record Reply(int status, @Nullable Object document, String error, String reason) {
        Answer answer() {
            if (status >= 400) {
                throw new HttpError(status, error, reason);
            }
            return new Answer(status, document, Map.of());
        }
    }

    private CompletableFuture<Reply> ask(MemberState member, String name, Call call) {
        if (!member.isReachable()) {
            return CompletableFuture.failedFuture(new IllegalStateException("not reachable"));
        }
        Map<String, @Nullable Object> question = new LinkedHashMap<>();
        question.put("part", name);
        ForwardedUser.write(call.user(), question);
        question.put("path", call.path());
        question.put("query", call.query());
        question.put("body", new String(call.body(), UTF_8));
        question.put("reason", call.header(REASON));
        return cluster.ask(member.member().id(), Json.write(question)).thenApply(answer -> {
            Map<String, @Nullable Object> fields = Listing.map(Json.plain(answer));
            return new Reply(
                    (int) Listing.number(fields, "status"),
                    fields.get("document"),
                    Objects.toString(fields.get("error"), ""),
                    Objects.toString(fields.get("reason"), ""));
        });
    }

    private static @Nullable Reply await(CompletableFuture<Reply> reply) {
        try {
            Reply arrived = reply.join();
            // The other node lacked the memory to answer. Fail, or the response would silently omit that node's items.
            if (HttpMemory.isRefusal(arrived.error)) {
                throw new HttpError(arrived.status, arrived.error, arrived.reason);
            }
            return arrived;
        } catch (CompletionException e) {
            InternalErrors.logIfInternal("asking another node", e);
            return null; // The caller only needs to know that no reply came.
        }
    }

    private byte[] answer(Fields question, @Nullable Principal user, HttpMemory memory) {
        Map<String, @Nullable Object> document = new LinkedHashMap<>();
        try (HttpMemory.Reservation reserved = memory.reservation(user)) {
            Answer answer = part(question, user, reserved);
            document.put("document", ListResponse.materialize(answer.document()));
            document.put("status", answer.status());
        } catch (AmqpException e) {
            refuse(document, HttpError.of(e));
        } catch (HttpError e) {
            refuse(document, e);
        }
        return Json.write(document);
    }

    private static void refuse(Map<String, @Nullable Object> document, HttpError error) {
        document.put("status", error.status());
        document.put("error", error.error());
        document.put("reason", error.reason());
    }

    private Answer part(Fields question, @Nullable Principal user, HttpMemory.Reservation memory) {
        Function<Call, Answer> part = parts.get(question.requiredText("part"));
        if (part == null || user == null) {
            throw HttpError.notFound(); // The handler is from a newer version, or the user is not known here yet.
        }
        Map<String, String> path = new LinkedHashMap<>();
        question.node()
                .path("path")
                .properties()
                .forEach(entry -> path.put(entry.getKey(), entry.getValue().asText()));
        Map<String, Deque<String>> query = new LinkedHashMap<>();
        question.node().path("query").properties().forEach(entry -> {
            Deque<String> values = new ArrayDeque<>();
            entry.getValue().forEach(value -> values.add(value.asText()));
            query.put(entry.getKey(), values);
        });
        String reason = question.text("reason");
        return part.apply(new Call(
                node.broker(),
                cluster,
                user,
                path,
                query,
                header -> header.equals(REASON) ? reason : null,
                question.text("body", "").getBytes(UTF_8),
                memory));
    }
}

package io.jumpmq.management.api.queues;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.OperatorChannel;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.DeleteRequest;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.management.api.common.Columns;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.HttpTransfer;
import io.jumpmq.management.http.Json;
import io.jumpmq.management.http.Routes;
import io.jumpmq.security.Permission.Operation;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import io.jumpmq.watch.InternalErrors;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.Arrays;
import java.util.Base64;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** {@code /queues}: lists, declares, deletes and purges queues, and fetches their messages. */
public final class QueueResources {
    private static final int SETTLING_SECONDS = 5;

    /**
     * The most bytes that one request fetches. As JSON they can grow sixfold, which still fits into {@link HttpMemory}.
     */
    private static final long MAX_FETCHED_BYTES = Runtime.getRuntime().maxMemory() / 64;

    private static final int MAX_FETCHED = 10_000;

    private final QueueDocuments documents;
    private final OperatorChannel channel;

    public QueueResources(QueueDocuments documents, OperatorChannel channel) {
        this.documents = documents;
        this.channel = channel;
    }

    public void addTo(Routes routes) {
        routes.get("/queues", call -> list(call, call.visibleVhosts()))
                .get("/queues/detailed", this::listDetailed)
                .get("/queues/{vhost}", call -> list(call, List.of(call.visibleVhost())))
                .get("/queues/{vhost}/{name}", this::one)
                .put(
                        "/queues/{vhost}/{name}",
                        call -> call.require(call.vhost(), Operation.CONFIGURE, "queue", call.at("name")),
                        this::declare)
                .delete("/queues/{vhost}/{name}", this::delete);
        routes.withoutQuorum()
                .delete("/queues/{vhost}/{name}/contents", this::purge)
                .post(
                        "/queues/{vhost}/{name}/get",
                        call -> call.require(call.vhost(), Operation.READ, "queue", call.at("name")),
                        this::get)
                .post(
                        "/queues/{vhost}/{name}/actions",
                        call -> queue(call, call.vhost(), Operation.CONFIGURE),
                        QueueResources::act);
    }

    /**
     * Handles {@code /queues/detailed} like the ordinary list, which already has all details. If a virtual host is
     * named "detailed", it lists only that host's queues.
     */
    private Answer listDetailed(Call call) {
        List<VirtualHost> all = call.visibleVhosts();
        List<VirtualHost> named =
                all.stream().filter(vhost -> vhost.name().equals("detailed")).toList();
        return list(call, named.isEmpty() ? all : named);
    }

    private Answer list(Call call, List<VirtualHost> vhosts) {
        return Listing.from(
                call,
                vhosts.stream()
                        .flatMap(vhost -> call.asks("holding") ? vhost.queues().stream() : vhost.ordinaryQueues())
                        .toList(),
                Comparator.comparing(QueueRecord::vhost).thenComparing(QueueRecord::name),
                QueueRecord::name,
                documents.withRingProblems(call));
    }

    private Answer one(Call call) {
        QueueRecord queue = call.visibleVhost().queue(call.at("name"));
        if (queue == null) {
            throw HttpError.notFound();
        }
        Columns columns = Listing.columns(call);
        boolean listsConsumers = columns.hasAny(List.of("consumer_details"));
        Map<String, @Nullable Object> map = documents
                .withRingProblems(call)
                .documents(List.of(queue), listsConsumers ? columns.and(List.of("consumers", "state")) : columns)
                .toList()
                .get(0);
        if (listsConsumers) {
            // The search reads all connections of all nodes.
            boolean hasNone = Listing.number(map, "consumers") == 0 && !QueueFields.DOWN.equals(map.get("state"));
            map.put("consumer_details", hasNone ? List.of() : documents.consumers(call));
        }
        map.put("incoming", List.of());
        map.put("deliveries", List.of());
        return Listing.of(call, map);
    }

    private Answer declare(Call call) {
        VirtualHost vhost = call.vhost();
        String name = call.at("name");
        Fields fields = call.json();
        FieldTable arguments = fields.table("arguments");
        call.authorization(vhost).requireQueueDeclaration(name, arguments);
        if (name.startsWith("amq.") && vhost.queue(name) == null) {
            throw HttpError.notAuthorised(
                    "ACCESS_REFUSED - queue name '" + name + "' contains reserved prefix 'amq.*'");
        }
        boolean durable = fields.truth("durable", false);
        boolean autoDelete = fields.truth("auto_delete", false);
        return Answer.put(!call.carryOut(new Command.DeclareQueue(
                        vhost.name(),
                        name,
                        durable,
                        false,
                        autoDelete,
                        vhost.withQueueType(arguments, durable, false, autoDelete),
                        call.operator()))
                .isEmpty());
    }

    /**
     * The path's queue, if the user may perform the operation on it. Not even an administrator may use a connection's
     * exclusive queue.
     */
    public static QueueRecord queue(Call call, VirtualHost vhost, Operation operation) {
        call.require(vhost, operation, "queue", call.at("name"));
        QueueRecord queue = vhost.queue(call.at("name"));
        if (queue == null) {
            throw HttpError.notFound();
        }
        return queue.requireAccess(call.operator());
    }

    private Answer delete(Call call) {
        VirtualHost vhost = call.vhost();
        QueueRecord queue = queue(call, vhost, Operation.CONFIGURE);
        DeleteRequest request = new DeleteRequest(
                call.asks("if-unused"),
                call.asks("if-empty"),
                call.asks("if-drained"),
                call.user().name());
        Call.await(channel.delete(queue, request));
        call.awaitAllIfAsked();
        return Answer.done();
    }

    private Answer purge(Call call) {
        QueueRecord queue = queue(call, call.vhost(), Operation.READ);
        int purged = Call.await(channel.purge(queue));
        return call.asks("report") ? Answer.of(Map.of("purged", purged)) : Answer.done();
    }

    private static Answer act(Call call) {
        String action = call.json().requiredText("action");
        if (action.equals("sync") || action.equals("cancel_sync")) {
            return Answer.done(); // Classic queues have no mirrors to synchronize.
        }
        throw HttpError.badRequest("unknown action '" + action + "'");
    }

    private Answer get(Call call) {
        Fields fields = call.json();
        fields.require("ackmode", "count", "encoding");
        long count = fields.number("count", 1);
        if (count < 1 || count > MAX_FETCHED) {
            throw HttpError.badRequest("count must be from 1 to " + MAX_FETCHED + ", not " + count);
        }
        Settlement asked = switch (fields.requiredText("ackmode")) {
            case "ack_requeue_true" -> Settlement.RELEASE;
            case "reject_requeue_true" -> Settlement.REQUEUE;
            case "ack_requeue_false" -> Settlement.ACK;
            case "reject_requeue_false" -> Settlement.REJECT;
            default ->
                throw HttpError.badRequest("ackmode must be one of ack_requeue_true, ack_requeue_false,"
                        + " reject_requeue_true, reject_requeue_false");
        };
        String encoding = fields.requiredText("encoding");
        if (!encoding.equals("auto") && !encoding.equals("base64")) {
            throw HttpError.badRequest("encoding must be auto or base64, not '" + encoding + "'");
        }
        long truncate = fields.number("truncate", Integer.MAX_VALUE);
        if (truncate < 0) {
            throw HttpError.badRequest("truncate must be a number of bytes, not " + truncate);
        }
        QueueRecord queue = queue(call, call.vhost(), Operation.READ);
        if (asked == Settlement.REJECT && queue.settings().retriesRejects()) {
            throw HttpError.badRequest(
                    queue + " has on-reject set to retry, so reject_requeue_false would not remove a message:"
                            + " skip the message to dead-letter it, or use ack_requeue_false to drop it");
        }
        // In an elastic queue, or one with delayed retries, a requeue over HTTP does not count as a failed delivery. In
        // other queues it counts, as in RabbitMQ.
        Settlement settlement =
                asked == Settlement.REQUEUE && queue.settings().isolatesFailures() ? Settlement.RELEASE : asked;
        CompletableFuture<OperatorChannel.Held> fetching = channel.hold(
                call.vhost(), queue, (int) count, MAX_FETCHED_BYTES, call.user().name());
        return Answer.of((HttpTransfer.Content) into -> hand(
                fetching,
                () -> requireNotPaused(call, queue),
                settlement,
                got -> message(got, encoding.equals("auto"), (int) Math.min(truncate, Integer.MAX_VALUE)),
                into));
    }

    /** Refuses a request that has got no message because the queue is paused, so that the queue does not seem empty. */
    private void requireNotPaused(Call call, QueueRecord queue) {
        if (documents.isPaused(call, queue)) {
            throw PauseResources.refusal(queue);
        }
    }

    /**
     * Writes the messages to the response's buffer, and only then settles them. If the writing fails, they return to
     * the queue. The response is sent after the settlement, so they do not return if the client fails to receive it.
     */
    @SuppressWarnings("FutureReturnValueIgnored") // Nothing waits until the messages are requeued.
    private static void hand(
            CompletableFuture<OperatorChannel.Held> fetching,
            Runnable ifEmpty,
            Settlement how,
            Function<OperatorChannel.Got, Object> document,
            OutputStream into) {
        OperatorChannel.Held held;
        try {
            held = Call.await(fetching);
            if (held.messages().isEmpty()) {
                ifEmpty.run();
            }
            Json.write(held.messages().stream().map(document).iterator(), into);
        } catch (RuntimeException | Error e) {
            fetching.thenAccept(late -> late.settle(Settlement.RELEASE));
            throw e;
        }
        // Respond even if the queue does not confirm the settlement in time: it may have removed the messages already,
        // and an error response would lose them.
        held.settle(how)
                .orTimeout(SETTLING_SECONDS, TimeUnit.SECONDS)
                .handle((done, failure) -> InternalErrors.orElse("settling fetched messages", failure, how))
                .join();
    }

    public static Map<String, @Nullable Object> message(OperatorChannel.Got got, boolean asText, int truncate) {
        Message message = got.message();
        byte[] payload = message.payload();
        byte[] body = payload.length <= truncate ? payload : Arrays.copyOf(payload, truncate);
        String text = asText ? utf8(body) : null;
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("payload_bytes", payload.length);
        map.put("redelivered", got.redelivered());
        map.put("exchange", message.exchange());
        map.put("routing_key", message.routingKeyText());
        map.put("message_count", got.left());
        map.put("properties", properties(message.header().properties()));
        map.put("payload", text == null ? Base64.getEncoder().encodeToString(body) : text);
        map.put("payload_encoding", text == null ? "base64" : "string");
        return map;
    }

    private static @Nullable String utf8(byte[] bytes) {
        try {
            return UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
        } catch (CharacterCodingException e) {
            return null;
        }
    }

    /** The message properties that are set. */
    private static Object properties(MessageProperties properties) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("type", properties.type());
        map.put("app_id", properties.appId());
        map.put("user_id", properties.userId());
        map.put("timestamp", properties.timestamp());
        map.put("message_id", properties.messageId());
        map.put("expiration", properties.expiration());
        map.put("reply_to", properties.replyTo());
        map.put("correlation_id", properties.correlationId());
        map.put("priority", properties.priority());
        map.put("delivery_mode", properties.deliveryMode());
        map.put("headers", properties.headers() == null ? null : Json.of(properties.headers()));
        map.put("content_encoding", properties.contentEncoding());
        map.put("content_type", properties.contentType());
        map.values().removeIf(value -> value == null);
        return map.isEmpty() ? List.of() : map; // RabbitMQ writes an empty object as [].
    }
}

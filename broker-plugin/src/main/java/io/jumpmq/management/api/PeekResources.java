package io.jumpmq.management.api;

import io.jumpmq.broker.OperatorChannel;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.QueueUnreachableException;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Node;
import io.jumpmq.security.Permission;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Shows a message of a quorum queue from its leader's log, so that neither its place nor its delivery count changes. */
final class PeekResources {
    /** All earlier messages are read to find one. */
    private static final int MAX_POSITION = 10_000;

    private static final int MAX_PAYLOAD_BYTES = 50_000;
    private static final int READ_BYTES = 1 << 20;

    /** Peek can show any message, like a binding with this key. */
    private static final String ALL_TOPICS = "#";

    private final Node node;
    private final Function<Call, Answer> onLeader;

    PeekResources(Node node, ScatterGather gathering) {
        this.node = node;
        this.onLeader = gathering.any("peek", this::peekHere);
    }

    void addTo(Routes routes) {
        routes.get(ReplicaResources.QUEUE + "/peek/{position}", this::peek);
    }

    private Answer peek(Call call) {
        requireRead(call);
        QueueRecord queue = QueueSelection.named(call);
        if (!queue.settings().quorum()) {
            throw HttpError.badRequest(queue + " is a classic queue: only quorum queues support peek");
        }
        int position = position(call.at("position"));
        Answer answer;
        try {
            answer = onLeader.apply(call);
        } catch (HttpError e) {
            throw e.status() == 404 ? HttpError.of(new QueueUnreachableException(queue)) : e;
        }
        if (answer.document() == null) {
            throw new HttpError(404, "not_found", queue + " has no message at position " + position);
        }
        return answer;
    }

    /** The messages in a delayed exchange's holding queue belong to that exchange. */
    private static void requireRead(Call call) {
        QueueRecord queue = call.vhost().queue(call.at("name"));
        String exchange = queue == null ? null : queue.delayedExchange();
        if (exchange == null) {
            call.require(call.vhost(), Permission.Operation.READ, "queue", call.at("name"));
        } else if (!call.isAdministrator()) {
            call.require(call.vhost(), Permission.Operation.READ, "exchange", exchange);
            call.requireTopic(call.vhost(), Permission.Operation.READ, exchange, ALL_TOPICS);
        }
    }

    /** 404 unless this node leads the queue; no document if the queue has fewer messages. */
    private Answer peekHere(Call call) {
        QueueRecord queue = QueueSelection.named(call);
        int position = position(call.at("position"));
        int ahead = position - 1;
        for (long from = 0; ; ) {
            LogListener.Loaded loaded = read(queue, from, ahead + 1);
            if (loaded.messages().isEmpty() && loaded.unreadable().isEmpty()) {
                return Answer.done();
            }
            for (LogListener.Stored stored : loaded.messages()) {
                if (stored.death() == null && ahead-- == 0) {
                    return Answer.of(document(stored));
                }
                from = stored.position() + 1;
            }
            for (LogListener.Unreadable unreadable : loaded.unreadable()) {
                from = Math.max(from, unreadable.position() + 1);
            }
        }
    }

    private static int position(String text) {
        int position = text.matches("\\d{1,9}") ? Integer.parseInt(text) : 0;
        if (position < 1 || position > MAX_POSITION) {
            throw HttpError.badRequest("the position must be from 1 to " + MAX_POSITION + ", not '" + text + "'");
        }
        return position;
    }

    private LogListener.Loaded read(QueueRecord queue, long from, int count) {
        QueueLeader leader = node.broker().queues().localQueue(queue.site().id());
        if (leader == null) {
            throw HttpError.notFound();
        } else if (node.dataDirectory() == null) {
            throw HttpError.badRequest("peek reads the message store, and this broker has no data directory");
        }
        CompletableFuture<LogListener.Loaded> loaded = new CompletableFuture<>();
        node.broker()
                .queues()
                .loopOf(queue)
                .submit(queueLeader -> queueLeader.read(from, count, READ_BYTES, loaded::complete), leader);
        return Call.await(loaded);
    }

    private static Map<String, @Nullable Object> document(LogListener.Stored stored) {
        Map<String, @Nullable Object> map =
                QueueResources.message(new OperatorChannel.Got(stored.message(), false, 0), true, MAX_PAYLOAD_BYTES);
        map.remove("redelivered");
        map.remove("message_count");
        return map;
    }
}

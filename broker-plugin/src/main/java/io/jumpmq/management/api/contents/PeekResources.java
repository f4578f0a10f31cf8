package io.jumpmq.management.api.contents;

import io.jumpmq.broker.OperatorChannel;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.KeyOperations;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.redrive.ReturnRoute;
import io.jumpmq.management.api.cluster.ReplicaResources;
import io.jumpmq.management.api.common.LeaderRequests;
import io.jumpmq.management.api.common.QueueSelection;
import io.jumpmq.management.api.common.Sequences;
import io.jumpmq.management.api.queues.QueueResources;
import io.jumpmq.management.api.rings.RingResources;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Routes;
import io.jumpmq.security.Permission;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Shows a message without delivering it, so that neither its position nor its delivery count changes. */
public final class PeekResources {
    /**
     * How far from the head of a queue a message may be peeked at, counted in messages. There is a limit because
     * finding a message reads all earlier ones.
     */
    private static final int MAX_POSITION = KeyOperations.MAX_SEARCHED;

    private static final long ANY_SEQUENCE = -1;

    static final int MAX_PAYLOAD_BYTES = 50_000;

    /**
     * The routing key against which a peek checks the user's topic read permission. A peek can show any message, so it
     * needs the same permission as a binding with this wildcard.
     */
    private static final String ALL_TOPICS = "#";

    private final LeaderRequests leaders;
    private final Function<Call, Answer> onLeader;

    public PeekResources(LeaderRequests leaders) {
        this.leaders = leaders;
        this.onLeader = leaders.route("peek", this::peekHere);
    }

    public void addTo(Routes routes) {
        routes.get(ReplicaResources.QUEUE + "/peek/{position}", this::peek)
                .get("/queues/{vhost}/{name}/keys/first", leaders.route("keys/first", this::first));
    }

    private Answer peek(Call call) {
        requireRead(call);
        QueueRecord queue = QueueSelection.named(call);
        int position = position(call.at("position"));
        Answer answer = onLeader.apply(call);
        if (answer.document() == null) {
            throw new HttpError(404, "not_found", queue + " has no message at position " + position);
        }
        return answer;
    }

    /**
     * Refuses a user who may not read the queue. For the internal queue in which a delayed exchange keeps its pending
     * messages, it checks read permission on that exchange instead, unless the user is an administrator.
     */
    private static void requireRead(Call call) {
        QueueRecord queue = call.vhost().queue(call.at("name"));
        String exchange = queue == null ? null : queue.delayedExchange();
        if (exchange == null) {
            QueueSelection.requireReadable(call);
        } else if (!call.isAdministrator()) {
            call.require(call.vhost(), Permission.Operation.READ, "exchange", exchange);
            call.requireTopic(call.vhost(), Permission.Operation.READ, exchange, ALL_TOPICS);
        }
    }

    /**
     * Peeks at a queue that this node leads. The response has no document if the queue has no message at the requested
     * position.
     */
    private Answer peekHere(Call call, QueueRecord queue) {
        return leaders.messages(queue)
                .skip(position(call.at("position")) - 1L)
                .findFirst()
                .map(stored -> Answer.of(document(queue, stored)))
                .orElseGet(Answer::done);
    }

    /**
     * Responds with the first message of the requested key. In a plain queue, it prefers a message of that key whose
     * deliveries keep failing, because that is the message that an operator would remove by skipping the key. With
     * {@code if_sequence}, it responds only with the message that a skip with this sequence would take.
     */
    private Answer first(Call call, QueueRecord queue) {
        requireRead(call);
        byte[] key = TenantKeys.full(queue, RingResources.key(call), call.query("tenant"));
        long sequence = call.number("if_sequence", ANY_SEQUENCE, 0, Long.MAX_VALUE);
        KeyOperations.Peeked peeked = sequence == ANY_SEQUENCE
                ? leaders.peek(queue, key)
                : leaders.peek(queue, key, Sequences.position(queue, sequence));
        if (sequence != ANY_SEQUENCE) {
            KeyResources.requireNotGone(leaders, peeked.outcome(), queue, sequence);
        } else if (!queue.isElastic() && peeked.outcome() == KeyOperations.Outcome.NO_MESSAGE) {
            return leaders.messages(queue)
                    .limit(MAX_POSITION)
                    .filter(stored -> hasKey(call.vhost(), queue, stored.message(), key))
                    .findFirst()
                    .map(stored -> Answer.of(document(queue, stored)))
                    .orElseThrow(() -> new HttpError(
                            404,
                            "no_message",
                            queue + ": none of its oldest " + MAX_POSITION + " messages has this key"));
        }
        KeyResources.requireDone(peeked.outcome(), queue);
        Delivery first = Objects.requireNonNull(peeked.first());
        return Answer.of(document(queue, first.message(), first.position()));
    }

    /**
     * Whether {@code key} is the message's routing key. A dead letter also matches the value that its original queue or
     * ring hashes, such as a header, since a redrive selects dead letters by that key.
     */
    static boolean hasKey(VirtualHost vhost, QueueRecord queue, Message message, byte[] key) {
        ReturnRoute route = ReturnRoute.of(vhost, queue.name(), message);
        return Arrays.equals(message.routingKey(), key)
                || (route != null && route.key().equals(ByteBuffer.wrap(key)));
    }

    private static int position(String text) {
        int position = text.matches("\\d{1,9}") ? Integer.parseInt(text) : 0;
        if (position < 1 || position > MAX_POSITION) {
            throw HttpError.badRequest("the position must be from 1 to " + MAX_POSITION + ", not '" + text + "'");
        }
        return position;
    }

    private Map<String, @Nullable Object> document(QueueRecord queue, LogListener.Stored stored) {
        Map<String, @Nullable Object> map = document(queue, stored.message(), stored.position());
        if (queue.isHolding()) {
            map.put("due_at", leaders.correctedExpiry(queue, stored));
        }
        return map;
    }

    static Map<String, @Nullable Object> document(QueueRecord queue, Message message, long position) {
        Map<String, @Nullable Object> map =
                QueueResources.message(new OperatorChannel.Got(message, false, 0), true, MAX_PAYLOAD_BYTES);
        map.remove("redelivered");
        map.remove("message_count");
        map.put("sequence", Sequences.of(queue, position));
        return map;
    }
}

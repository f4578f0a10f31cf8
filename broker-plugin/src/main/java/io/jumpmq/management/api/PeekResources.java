package io.jumpmq.management.api;

import io.jumpmq.broker.OperatorChannel;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Routes;
import io.jumpmq.security.Permission;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Shows a message without delivering it, so that neither its place nor its delivery count changes. */
final class PeekResources {
    /** All earlier messages are read to find one. */
    private static final int MAX_POSITION = 10_000;

    private static final int MAX_PAYLOAD_BYTES = 50_000;

    /** Peek can show any message, like a binding with this key. */
    private static final String ALL_TOPICS = "#";

    private final LeaderRequests leaders;
    private final Function<Call, Answer> onLeader;

    PeekResources(LeaderRequests leaders) {
        this.leaders = leaders;
        this.onLeader = leaders.route("peek", this::peekHere);
    }

    void addTo(Routes routes) {
        routes.get(ReplicaResources.QUEUE + "/peek/{position}", this::peek);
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

    /** The messages in a delayed exchange's holding queue belong to that exchange. */
    private static void requireRead(Call call) {
        QueueRecord queue = call.vhost().queue(call.at("name"));
        String exchange = queue == null ? null : queue.delayedExchange();
        if (exchange == null) {
            call.require(call.vhost(), Permission.Operation.READ, "queue", call.at("name"));
            QueueSelection.named(call).requireAccess(call.operator());
        } else if (!call.isAdministrator()) {
            call.require(call.vhost(), Permission.Operation.READ, "exchange", exchange);
            call.requireTopic(call.vhost(), Permission.Operation.READ, exchange, ALL_TOPICS);
        }
    }

    /** No document if the queue has fewer messages. */
    private Answer peekHere(Call call, QueueRecord queue) {
        return messages(queue)
                .skip(position(call.at("position")) - 1L)
                .findFirst()
                .map(stored -> Answer.of(document(stored)))
                .orElseGet(Answer::done);
    }

    /** Reads a page at a time, as far as the stream is consumed. */
    private Stream<LogListener.Stored> messages(QueueRecord queue) {
        return Stream.iterate(
                        Optional.of(leaders.browse(queue, 0)),
                        Optional::isPresent,
                        last -> last.filter(page -> page.next() < page.end())
                                .map(page -> leaders.browse(queue, page.next())))
                .flatMap(page -> page.orElseThrow().messages().stream());
    }

    private static int position(String text) {
        int position = text.matches("\\d{1,9}") ? Integer.parseInt(text) : 0;
        if (position < 1 || position > MAX_POSITION) {
            throw HttpError.badRequest("the position must be from 1 to " + MAX_POSITION + ", not '" + text + "'");
        }
        return position;
    }

    private static Map<String, @Nullable Object> document(LogListener.Stored stored) {
        Map<String, @Nullable Object> map =
                QueueResources.message(new OperatorChannel.Got(stored.message(), false, 0), true, MAX_PAYLOAD_BYTES);
        map.remove("redelivered");
        map.remove("message_count");
        return map;
    }
}

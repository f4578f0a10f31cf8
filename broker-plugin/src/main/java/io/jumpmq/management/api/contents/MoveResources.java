package io.jumpmq.management.api.contents;

import io.jumpmq.broker.Authorization;
import io.jumpmq.broker.Move;
import io.jumpmq.broker.OperatorChannel;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.RingWait;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.management.api.common.LeaderRequests;
import io.jumpmq.management.api.exchanges.ExchangeResources;
import io.jumpmq.management.api.queues.QueueResources;
import io.jumpmq.management.api.rings.RingOrderResources;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Routes;
import io.jumpmq.security.Permission.Operation;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ShortString;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** {@code POST /queues/VHOST/NAME/move}: moves a queue's oldest messages to an exchange, on the queue's leader. */
public final class MoveResources {
    /**
     * The most messages that one request moves. The limit keeps requests short; to move more, the client sends further
     * requests.
     */
    private static final int MAX_MOVED = 1_000;

    private final LeaderRequests leaders;
    private final OperatorChannel channel;

    public MoveResources(LeaderRequests leaders, OperatorChannel channel) {
        this.leaders = leaders;
        this.channel = channel;
    }

    public void addTo(Routes routes) {
        Function<Call, Answer> onLeader = leaders.route("move", this::runOnLeader);
        routes.post(
                "/queues/{vhost}/{name}/move",
                call -> call.require(call.vhost(), Operation.READ, "queue", call.at("name")),
                call -> {
                    QueueResources.queue(call, call.vhost(), Operation.READ);
                    parse(call); // Refuse a bad request here, where the user's permissions are current.
                    return onLeader.apply(call);
                });
    }

    private Answer runOnLeader(Call call, QueueRecord queue) {
        QueueLeader leader = leaders.leaderOf(queue);

        Move move = parse(call);
        List<RingWait> awaited = move.vhost().ringWaits().awaitedOf(queue.id());
        Move.Outcome outcome = Call.await(channel.move(queue, leader, move));
        if (outcome.equals(Move.Outcome.UNROUTABLE)) { // This node may not have heard of the queue or its binding yet.
            outcome = Call.await(channel.move(queue, leader, parse(call.caughtUp())));
        }
        if (outcome.equals(Move.Outcome.BUSY)) {
            throw new HttpError(409, "busy", "another move of " + queue + " is in progress: try again when it ends");
        } else if (outcome.equals(Move.Outcome.LEADER_CHANGING)) {
            throw new LeaderRequests.LeaderChanging(queue);
        }
        if (outcome.moved() > 0 && !awaited.isEmpty()) {
            RingOrderResources.recordMove(call, queue, awaited);
        }
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("moved", outcome.moved());
        map.put("stopped", outcome.stopped());
        return Answer.of(map);
    }

    /** Reads the request, and checks that the user may publish to its exchange. */
    private static Move parse(Call call) {
        VirtualHost vhost = call.vhost();
        Fields fields = call.json();
        fields.require("exchange", "count");
        long count = fields.number("count", 1);
        if (count < 1 || count > MAX_MOVED) {
            throw HttpError.badRequest("count must be from 1 to " + MAX_MOVED + ", not " + count);
        }
        ExchangeRecord exchange = vhost.requireExchange(ExchangeResources.named(fields.requiredText("exchange")));
        ExchangeResources.requireWritable(call, exchange.name());
        Authorization.requirePublishable(exchange);
        String key = fields.text("routing_key");
        if (key != null && !ShortString.fits(key)) {
            throw HttpError.badRequest("a routing key must not exceed 255 bytes");
        }
        Function<Message, @Nullable String> objection = message -> key == null && returns(call, message)
                ? "its routing key would take it back to this queue: name the destination queue as the routing key"
                : objection(call, exchange, message);
        return new Move(vhost, exchange, key, (int) count, call.user().name(), objection);
    }

    /** Whether the default exchange would route a message to the queue that it is taken from. */
    private static boolean returns(Call call, Message message) {
        return message.exchange().equals(VirtualHost.DEFAULT_EXCHANGE)
                && message.routingKeyText().equals(call.at("name"));
    }

    /** Why the user's topic permissions forbid publishing this message to the exchange; null if they allow it. */
    private static @Nullable String objection(Call call, ExchangeRecord exchange, Message message) {
        try {
            call.authorization(call.vhost()).requireTopics(exchange, message);
            return null;
        } catch (AmqpException e) {
            return e.getMessage();
        }
    }
}

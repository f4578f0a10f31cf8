package io.jumpmq.management.api;

import io.jumpmq.broker.Authorization;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Browsed;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.redrive.ReturnRoute;
import io.jumpmq.broker.redrive.Transfer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.ReplicaHealth;
import io.jumpmq.security.Permission;
import io.jumpmq.value.AmqpException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One request's part of a redrive, on the node that leads the dead-letter queue. The client carries the state from one
 * batch to the next in a cursor, so an interrupted redrive leaves nothing behind.
 *
 * <p>A key has one message in flight, and a queue that fails to take one gets no more in this redrive. So no message
 * overtakes an earlier one of its key.
 */
final class RedriveBatch {
    /** Well below the time that a forwarding node waits for the answer. */
    private static final long MAX_MILLIS = 1_000;

    private record QueueKey(String queue, ByteBuffer key) {}

    private final Node node;
    private final LeaderRequests leaders;
    private final Call call;
    private final QueueRecord source;
    private final ReplicaHealth health;
    private final Optional<ByteBuffer> onlyKey;
    private final boolean isDryRun;
    private final Fields cursor;
    private final Map<QueueKey, Supplier<Optional<PublishOutcome>>> inFlight = new LinkedHashMap<>();

    /** Why a queue gets no more messages, by its name. */
    private final Map<String, String> blocked = new TreeMap<>();

    private final Map<String, Integer> returnedByQueue = new TreeMap<>();
    private final Map<String, Integer> leftByReason = new TreeMap<>();

    RedriveBatch(Node node, LeaderRequests leaders, Call call, QueueRecord source) {
        Fields body = KeyFields.body(call, "dry_run", "cursor");
        this.node = node;
        this.leaders = leaders;
        this.call = call;
        this.source = source;
        this.health = new ReplicaHealth(node);
        this.onlyKey = KeyFields.read(body::text).map(ByteBuffer::wrap);
        this.isDryRun = body.truth("dry_run", false);
        this.cursor = body.object("cursor");
        cursor.object("blocked")
                .node()
                .properties()
                .forEach(queue -> blocked.put(queue.getKey(), queue.getValue().asText()));
    }

    Map<String, @Nullable Object> run() {
        Browsed page = leaders.browse(source, Math.max(0, cursor.number("next", 0)));
        long end = Math.min(page.end(), cursor.number("end", Long.MAX_VALUE)); // Messages that die again come after it.
        long deadline = node.clock().nowMillis() + MAX_MILLIS;
        long next = page.next();
        int examined = 0;
        for (LogListener.Stored stored : page.messages()) {
            if (stored.position() >= end || node.clock().nowMillis() > deadline) {
                next = stored.position();
                break;
            }
            examine(stored);
            examined++;
        }
        List.copyOf(inFlight.keySet()).forEach(this::await);
        leaders.ask(source, QueueLeader::checkpoint);

        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("examined", examined);
        map.put("returned", returnedByQueue);
        map.put("left", leftByReason);
        map.put(
                "cursor",
                next < end ? Map.of("next", Long.toString(next), "end", Long.toString(end), "blocked", blocked) : null);
        return map;
    }

    private void examine(LogListener.Stored stored) {
        ReturnRoute route = ReturnRoute.of(call.vhost(), source.name(), stored.message());
        if (onlyKey.isPresent() && (route == null || !route.key().equals(onlyKey.get()))) {
            return;
        } else if (route == null) {
            leave("no x-death header names another queue");
            return;
        } else if (route.obstacle() != null) {
            leave(route.obstacle());
            return;
        }
        QueueKey key = new QueueKey(route.queue(), route.key());
        await(key);
        QueueRecord target;
        try {
            target = target(route);
        } catch (AmqpException e) {
            leave(String.valueOf(e.getMessage()));
            return;
        }
        String obstacle = blocked.computeIfAbsent(target.name(), name -> obstacle(target));
        if (obstacle != null) {
            leave(obstacle);
        } else if (isDryRun) {
            returnedByQueue.merge(key.queue, 1, Integer::sum);
        } else {
            inFlight.put(key, leaders.send(source, new Transfer(stored, route.message(), target.port())::start));
        }
    }

    /** Any publisher can write {@code x-death}, so it grants nothing: the user must be allowed to write there. */
    private QueueRecord target(ReturnRoute route) {
        Authorization user = call.authorization(call.vhost());
        Message message = route.message();
        user.requireQueue(Permission.Operation.WRITE, route.queue());
        user.requireExchange(Permission.Operation.WRITE, message.exchange());
        call.requireTopic(call.vhost(), Permission.Operation.WRITE, message.exchange(), message.routingKeyText());
        return call.vhost().requireQueue(route.queue()).requireAccess(call.operator());
    }

    private @Nullable String obstacle(QueueRecord target) {
        if (health.isDown(target)) {
            return "queue '" + target.name() + "' is down";
        }
        String alarm = node.broker().backpressure().alarmFor(target.port());
        return alarm.isEmpty() ? null : "a resource alarm blocks queue '" + target.name() + "': " + alarm;
    }

    /** Waits for a key's message, if one is in flight. */
    private void await(QueueKey key) {
        Supplier<Optional<PublishOutcome>> answer = inFlight.remove(key);
        if (answer == null) {
            return;
        }
        PublishOutcome outcome = answer.get().orElse(null);
        if (outcome == null) {
            leave("delivered to a consumer, or removed meanwhile");
        } else if (outcome == PublishOutcome.ACCEPTED) {
            returnedByQueue.merge(key.queue, 1, Integer::sum);
        } else {
            String problem = outcome == PublishOutcome.REFUSED ? "is full" : "did not confirm a message";
            leave(blocked.computeIfAbsent(key.queue, name -> "queue '" + name + "' " + problem));
        }
    }

    private void leave(String reason) {
        leftByReason.merge(reason, 1, Integer::sum);
    }
}

package io.jumpmq.management.api.contents;

import io.jumpmq.broker.Authorization;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.Browsed;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.Redrive;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.broker.redrive.ReturnRoute;
import io.jumpmq.management.api.common.KeyFields;
import io.jumpmq.management.api.common.LeaderRequests;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.ReplicaHealth;
import io.jumpmq.security.Permission;
import io.jumpmq.value.AmqpException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One batch of a redrive, which returns dead letters to the queues in which they died. One request runs one batch, on
 * the node that leads the dead-letter queue. The client passes the state from one batch to the next in a cursor, so an
 * interrupted redrive leaves no state on the broker.
 *
 * <p>A queue that fails to take a message gets no more in this redrive, so no message overtakes an earlier one of its
 * key.
 *
 * <p>A leader transfer of the dead-letter queue waits for the messages in flight and refuses further ones. The batch
 * then ends at the first refused message, and the next leader continues from there.
 */
final class RedriveBatch {
    /** A batch's time limit, well below the time that a forwarding node waits for the response. */
    private static final long MAX_MILLIS = 1_000;

    private final Node node;
    private final LeaderRequests leaders;
    private final Call call;
    private final QueueRecord source;
    private final ReplicaHealth health;
    private final Optional<ByteBuffer> onlyKey;
    private final boolean isDryRun;
    private final Fields cursor;
    private final Map<QueueRecord, List<Redrive.Letter>> lettersByTarget = new LinkedHashMap<>();

    /** Why a target queue gets no more messages, by the queue's name. */
    private final Map<String, String> blocked = new TreeMap<>();

    private final Map<String, Integer> returnedByQueue = new TreeMap<>();
    private final NavigableMap<Long, String> reasonsByPosition = new TreeMap<>();

    /**
     * The positions of the examined messages that are still in the dead-letter queue. In a dry run, that is all of
     * them.
     */
    private final NavigableSet<Long> remaining = new TreeSet<>();

    private int transferred;

    /** The position at which the next batch begins. */
    private long next;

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
        QueueLeader reader = leaders.leaderOf(source);
        Browsed page = leaders.browse(source, Math.max(0, cursor.number("next", 0)));
        // The redrive ends where the queue ended when it began, so that it does not pick up messages that are
        // dead-lettered again.
        long end = Math.min(page.end(), cursor.number("end", Long.MAX_VALUE));
        long deadline = node.clock().nowMillis() + MAX_MILLIS;
        next = page.next();
        for (LogListener.Stored stored : page.messages()) {
            if (stored.position() >= Math.min(end, next) || node.clock().nowMillis() > deadline) {
                next = Math.min(next, stored.position());
                break;
            }
            remaining.add(stored.position());
            examine(stored);
        }
        Map<QueueRecord, Supplier<QueueReply<Redrive.Result>>> replies = new LinkedHashMap<>();
        lettersByTarget.forEach((target, letters) -> {
            Redrive redrive = new Redrive(reader, target.port(), letters);
            replies.put(target, leaders.send(source, (leader, loop, reply) -> leader.redrive(loop, redrive, reply)));
        });
        replies.forEach((target, reply) -> account(target, reply.get()));
        int examined = transferred + remaining.headSet(next).size();
        if (examined == 0 && remaining.contains(next)) {
            throw new LeaderRequests.LeaderChanging(source);
        }
        QueueReply<Long> safe = leaders.send(source, QueueLeader::checkpoint).get();
        // Wait until the removal of the redriven messages is safe. NotLeader is no error here, because a leader
        // transfer has then replicated the removal already.
        if (!(safe instanceof QueueReply.NotLeader<Long>)) {
            safe.changedOrThrow(source, "redriven");
        }
        Map<String, Integer> leftByReason = new TreeMap<>();
        reasonsByPosition.headMap(next).values().forEach(reason -> leftByReason.merge(reason, 1, Integer::sum));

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
        long position = stored.position();
        ReturnRoute route = ReturnRoute.of(call.vhost(), source.name(), stored.message());
        if (onlyKey.isPresent() && (route == null || !route.key().equals(onlyKey.get()))) {
            if (route != null
                    && TenantKeys.lacksTenant(
                            onlyKey.get().array(),
                            route.key().array(),
                            call.vhost().queue(route.queue()))) {
                leave(position, "its queue has tenants: give the key as TENANT/KEY");
            }
            return;
        } else if (route == null) {
            leave(position, "no x-death header names another queue");
            return;
        } else if (route.obstacle() != null) {
            leave(position, route.obstacle());
            return;
        }
        QueueRecord target;
        try {
            target = target(route);
        } catch (AmqpException e) {
            leave(position, String.valueOf(e.getMessage()));
            return;
        }
        String obstacle = blocked.computeIfAbsent(target.name(), name -> obstacle(target));
        if (obstacle != null) {
            leave(position, obstacle);
        } else if (isDryRun) {
            returnedByQueue.merge(target.name(), 1, Integer::sum);
        } else {
            lettersByTarget
                    .computeIfAbsent(target, queue -> new ArrayList<>())
                    .add(new Redrive.Letter(stored, route.message()));
        }
    }

    /**
     * The queue to which a dead letter returns. The user needs write permission on that queue and on the message's
     * exchange, because any publisher can forge {@code x-death}.
     */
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

    private void account(QueueRecord target, QueueReply<Redrive.Result> reply) {
        Redrive.Result result = reply instanceof QueueReply.NotLeader<?>
                ? new Redrive.Result(Set.of(), Set.of(), null)
                : reply.changedOrThrow(source, "redriven");
        String failure = result.failure();
        for (Redrive.Letter letter : Objects.requireNonNull(lettersByTarget.get(target))) {
            long position = letter.stored().position();
            if (result.returned().contains(position)) {
                transferred++;
                remaining.remove(position);
                returnedByQueue.merge(target.name(), 1, Integer::sum);
            } else if (result.missing().contains(position)) {
                leave(position, "delivered to a consumer, or removed meanwhile");
            } else if (failure != null) {
                blocked.put(target.name(), failure);
                leave(position, failure);
            } else {
                next = Math.min(next, position);
            }
        }
    }

    private void leave(long position, String reason) {
        reasonsByPosition.put(position, reason);
    }
}

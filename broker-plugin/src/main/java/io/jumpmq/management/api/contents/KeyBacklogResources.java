package io.jumpmq.management.api.contents;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.TenantOverride;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.queue.port.KeyPage;
import io.jumpmq.broker.queue.port.KeyRange;
import io.jumpmq.broker.queue.stored.LogListener;
import io.jumpmq.management.api.common.KeyFields;
import io.jumpmq.management.api.common.LeaderRequests;
import io.jumpmq.management.api.common.QueueSelection;
import io.jumpmq.management.api.common.Sequences;
import io.jumpmq.management.api.rings.RingResources;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Routes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * {@code /queues/VHOST/NAME/keys/messages} and {@code /purge}: show or drop all messages of a key. {@code
 * /tenants/purge} drops those of a tenant. One request works for
 * about a second. Its response has the {@code next} and {@code before} with which the client continues, so the broker
 * keeps no state, and messages that are published meanwhile are left out.
 */
public final class KeyBacklogResources {
    private static final long ABSENT = -1;
    private static final int DEFAULT_COUNT = 100;
    private static final int MAX_COUNT = 1_000;

    /** A response ends with the message that takes its headers and payloads to this size. */
    private static final int MAX_BYTES = 1 << 20;

    private final LeaderRequests leaders;

    public KeyBacklogResources(LeaderRequests leaders) {
        this.leaders = leaders;
    }

    public void addTo(Routes routes) {
        routes.get(KeyResources.KEYS + "messages", leaders.route("keys/messages", this::messages))
                .post(
                        KeyResources.KEYS + "purge",
                        QueueSelection::requireReadable,
                        leaders.route("keys/purge", this::purgeKey))
                .post(
                        TenantResources.TENANTS + "/purge",
                        QueueSelection::requireReadable,
                        leaders.route("tenants/purge", this::purgeTenant));
    }

    private Answer messages(Call call, QueueRecord queue) {
        QueueSelection.requireReadable(call);
        long count = call.number("count", DEFAULT_COUNT, 1, MAX_COUNT);
        KeyRange range = range(
                call,
                queue,
                TenantKeys.known(leaders, queue, RingResources.key(call), call.query("tenant")),
                position(queue, "from", call.number("from", ABSENT, 0, Long.MAX_VALUE), 0),
                position(queue, "before", call.number("before", ABSENT, 0, Long.MAX_VALUE), Long.MAX_VALUE));
        List<Object> messages = new ArrayList<>();
        long bytes = 0;
        int unreadable = 0;
        BooleanSupplier hasTime = leaders.batchTimer();
        do {
            KeyPage page = page(queue, range, false);
            unreadable += page.unreadable();
            range = range.after(page);
            for (LogListener.Stored stored : page.messages()) {
                if (messages.size() == count || bytes >= MAX_BYTES) {
                    return answer(queue, Map.of("messages", messages), unreadable, stored.position(), range.before());
                }
                messages.add(PeekResources.document(queue, stored.message(), stored.position()));
                bytes += stored.message().footprint()
                        - Math.max(0, stored.message().bodyBytes() - PeekResources.MAX_PAYLOAD_BYTES);
            }
        } while (range.from() < range.before() && hasTime.getAsBoolean());
        return answer(queue, Map.of("messages", messages), unreadable, range.from(), range.before());
    }

    private Answer purgeKey(Call call, QueueRecord queue) {
        Fields body = KeyFields.body(call, "tenant", "dry_run", "from", "before");
        byte[] key = TenantKeys.known(leaders, queue, KeyFields.required(body), body.text("tenant"));
        return purge(queue, body, (from, before) -> range(call, queue, key, from, before));
    }

    private Answer purgeTenant(Call call, QueueRecord queue) {
        TenantOverride.requireTenants(queue);
        Fields body = call.json().only("tenant", "dry_run", "from", "before");
        String tenant = TenantFields.required(body);
        return purge(queue, body, (from, before) -> KeyRange.ofTenant(tenant, from, before));
    }

    private Answer purge(QueueRecord queue, Fields body, BiFunction<Long, Long, KeyRange> between) {
        boolean drops = !body.truth("dry_run", false);
        long from = position(queue, "from", sequence(body, "from"), 0);
        long before = position(queue, "before", sequence(body, "before"), Long.MAX_VALUE);
        KeyRange range = between.apply(from, before);
        int purged = 0;
        int unsettled = 0;
        int unreadable = 0;
        BooleanSupplier hasTime = leaders.batchTimer();
        try {
            do {
                KeyPage page = page(queue, range, drops);
                purged += page.ready();
                unsettled += page.unsettled();
                unreadable += page.unreadable();
                range = range.after(page);
            } while (range.from() < range.before() && hasTime.getAsBoolean());
        } catch (LeaderRequests.LeaderChanging e) {
            if (range.from() == from) {
                throw e; // Nothing has changed, so the next leader can run the whole request.
            }
        }
        return answer(
                queue, Map.of("purged", purged, "unacknowledged", unsettled), unreadable, range.from(), range.before());
    }

    private static long sequence(Fields body, String name) {
        long value = body.number(name, ABSENT);
        if (body.has(name) && value < 0) {
            throw HttpError.badRequest(name + " must be a sequence from an earlier response, not " + value);
        }
        return value;
    }

    /** The position that a sequence from an earlier response stands for. It refuses a sequence of another queue. */
    private long position(QueueRecord queue, String name, long sequence, long otherwise) {
        if (sequence == ABSENT) {
            return otherwise;
        }
        long position = Sequences.position(queue, sequence);
        if (position > leaders.browse(queue, Long.MAX_VALUE).end()) {
            throw new HttpError(
                    409,
                    "other_queue",
                    name + " is no sequence of " + queue
                            + ", which may have been declared again: start anew without it");
        }
        return position;
    }

    private static KeyRange range(Call call, QueueRecord queue, byte[] key, long from, long before) {
        VirtualHost vhost = call.vhost();
        return new KeyRange(key, message -> PeekResources.hasKey(vhost, queue, message, key), from, before);
    }

    private KeyPage page(QueueRecord queue, KeyRange range, boolean drops) {
        return drops
                ? leaders.ask(queue, (leader, loop, reply) -> leader.keys().purge(loop, range, reply))
                : leaders.ask(queue, (leader, loop, reply) -> leader.keys().browse(loop, range, reply));
    }

    private static Answer answer(
            QueueRecord queue, Map<String, Object> result, int unreadable, long next, long before) {
        Map<String, @Nullable Object> map = new TreeMap<>(result);
        map.put("unreadable", unreadable);
        map.put("next", next < before ? Sequences.of(queue, next) : null);
        map.put("before", Sequences.of(queue, before));
        return Answer.of(map);
    }
}

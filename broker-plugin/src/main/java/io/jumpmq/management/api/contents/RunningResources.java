package io.jumpmq.management.api.contents;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.elastic.keys.MessageKeys;
import io.jumpmq.broker.queue.port.RunningPage;
import io.jumpmq.broker.queue.port.RunningPage.Running;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.stats.StuckKey;
import io.jumpmq.management.api.common.KeyFields;
import io.jumpmq.management.api.common.LeaderRequests;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.common.QueueSelection;
import io.jumpmq.management.api.common.Sequences;
import io.jumpmq.management.api.connections.ClientLookup;
import io.jumpmq.management.api.connections.QueueClients;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Routes;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * {@code GET /queues/VHOST/NAME/deliveries}: lists a queue's unsettled deliveries, the oldest first. The queue's leader selects
 * them, and the node that got the request adds what their connections know.
 */
public final class RunningResources {
    /** Only this many of the oldest deliveries can be listed. */
    private static final int MAX_LISTED = 1_000;

    private static final String DELIVERIES = "deliveries";
    private static final String POSITION = "position";

    private final LeaderRequests leaders;
    private final ClientLookup clients;

    public RunningResources(LeaderRequests leaders, ClientLookup clients) {
        this.leaders = leaders;
        this.clients = clients;
    }

    public void addTo(Routes routes) {
        Function<Call, Answer> onLeader = leaders.route(DELIVERIES, this::oldest);
        routes.get("/queues/{vhost}/{name}/deliveries", call -> list(call, onLeader));
    }

    private Answer list(Call call, Function<Call, Answer> onLeader) {
        QueueSelection.requireReadable(call);
        long offset = call.number("offset", 0, 0, MAX_LISTED - 1);
        long count = call.number("count", MAX_LISTED, 1, MAX_LISTED);
        Map<String, @Nullable Object> document =
                Listing.map(onLeader.apply(call).document());
        List<Map<String, @Nullable Object>> rows = Listing.maps(document.get(DELIVERIES));
        if (!rows.isEmpty()) {
            QueueClients found = clients.find(
                    call,
                    rows.stream().map(row -> Listing.number(row, POSITION)).toList());
            for (Map<String, @Nullable Object> row : rows) {
                found.addToDelivery(row, Listing.number(row, POSITION));
                row.remove(POSITION);
            }
        }
        // After a failover, only the connections know the ages.
        Comparator<Map<String, @Nullable Object>> byAge =
                Comparator.comparingLong(row -> -Listing.number(row, QueueClients.AGE));
        document.put(
                DELIVERIES,
                rows.stream().sorted(byAge).skip(offset).limit(count).toList());
        return Answer.of(document);
    }

    private Answer oldest(Call call, QueueRecord queue) {
        QueueSelection.requireReadable(call);
        KeySearch search = KeySearch.of(call.query(KeySearch.NAME));
        ElasticSettings elastic = queue.settings().elastic();
        MessageKeys keys = elastic == null ? null : new MessageKeys(elastic);
        MessageKeys tenants = elastic == null || elastic.tenants() == null ? null : keys;
        RunningScan scan = RunningScan.of(
                slot -> leaders.<RunningPage>ask(queue, (leader, loop, reply) -> leader.running(loop, slot, reply)),
                delivery -> search.text().isEmpty() || search.matches(keyOf(delivery.message(), keys)),
                MAX_LISTED);
        Function<Running, Map<String, @Nullable Object>> row = delivery -> {
            byte[] key = keyOf(delivery.message(), keys);
            Map<String, @Nullable Object> map = new LinkedHashMap<>();
            map.put("key", KeyFields.text(key));
            map.put("hex", HexFormat.of().formatHex(key));
            map.put("tenant", tenants == null ? null : tenants.tenantOf(delivery.message()));
            map.put("sequence", Sequences.of(queue, delivery.position()));
            map.put(
                    QueueClients.AGE,
                    delivery.sinceMillis() == Running.UNKNOWN ? null : scan.nowMillis() - delivery.sinceMillis());
            map.put("extended", delivery.isExtended());
            map.put("member", delivery.member());
            map.put("consumer_tag", delivery.consumerTag());
            map.put(POSITION, delivery.position());
            return map;
        };
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("total", scan.total());
        document.put(DELIVERIES, scan.oldestFirst().stream().map(row).toList());
        return Answer.of(document);
    }

    /** The key as the list of stuck keys has it. In a plain queue, that is the routing key. */
    private static byte[] keyOf(Message message, @Nullable MessageKeys keys) {
        byte[] key = keys == null ? message.routingKey() : keys.bytesOf(message);
        return key.length > StuckKey.MAX_KEY_BYTES ? Arrays.copyOf(key, StuckKey.MAX_KEY_BYTES) : key;
    }
}

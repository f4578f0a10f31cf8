package io.jumpmq.management.api.connections;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.common.QueueSelection;
import io.jumpmq.management.api.common.ScatterGather;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.Json;
import io.jumpmq.management.stats.Statistics;
import io.jumpmq.session.ConnectionInfo;
import io.jumpmq.session.ConsumerInfo;
import io.jumpmq.session.DeliveryInfo;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Asks all nodes and routers which of their connections have a queue's consumers and deliveries, because the queue's leader
 * does not know that.
 */
public final class ClientLookup {
    private static final String PART = "clients of a queue";

    private final ScatterGather gathering;
    private final Statistics statistics;

    public ClientLookup(ScatterGather withRouters, Statistics statistics) {
        this.gathering = withRouters;
        this.statistics = statistics;
        gathering.part(PART, this::own);
    }

    /** Finds the consumers of the queue that the request names, and the holders of its messages at these positions. */
    public QueueClients find(Call call, List<Long> positions) {
        Call question = call.withoutQuery().with(Json.write(Map.of("positions", positions)));
        return new QueueClients(gathering.promptly(question, List.of(PART)).apply(PART).stream()
                .flatMap(part -> Listing.maps(part.document()).stream())
                .toList());
    }

    private Answer own(Call call) {
        QueueRecord queue = QueueSelection.named(call);
        Set<Long> positions = new HashSet<>();
        call.json().node().path("positions").forEach(position -> positions.add(position.asLong()));
        List<Map<String, @Nullable Object>> clients = new ArrayList<>();
        statistics.forEachConnection(new DeliveryInfo.Selection(queue, positions), (connection, deliveries) -> {
            List<ConsumerInfo> consumers = connection.channels().stream()
                    .flatMap(channel -> channel.consumers().stream())
                    .filter(consumer -> consumer.queue() == queue)
                    .toList();
            if (!consumers.isEmpty() || !deliveries.isEmpty()) {
                Map<String, @Nullable Object> client =
                        ConnectionResources.maySee(call, connection) ? identity(connection) : new LinkedHashMap<>();
                client.put(
                        "consumers",
                        consumers.stream().map(ClientLookup::document).toList());
                client.put(
                        "deliveries",
                        deliveries.stream().map(ClientLookup::document).toList());
                clients.add(client);
            }
        });
        return Answer.of(clients);
    }

    private static Map<String, @Nullable Object> identity(ConnectionInfo connection) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put(QueueClients.CONNECTION, connection.name());
        map.put(QueueClients.CLIENT_NAME, ConnectionInfo.shortClientName(connection.clientProperties()));
        map.put(QueueClients.PEER_ADDRESS, connection.socket().peerAddress());
        return map;
    }

    private static Map<String, @Nullable Object> document(ConsumerInfo consumer) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("tag", consumer.tag());
        map.put("member", consumer.member());
        map.put("active", consumer.active());
        return map;
    }

    private static Map<String, Object> document(DeliveryInfo delivery) {
        return Map.of("position", delivery.position(), "age", delivery.ageMillis(), "extended", delivery.isExtended());
    }
}

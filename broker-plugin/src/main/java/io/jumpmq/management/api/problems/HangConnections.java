package io.jumpmq.management.api.problems;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.management.api.common.Sequences;
import io.jumpmq.management.api.connections.ClientLookup;
import io.jumpmq.management.api.connections.QueueClients;
import io.jumpmq.management.api.status.ProblemKind;
import io.jumpmq.management.api.status.RingQueueProblems;
import io.jumpmq.management.api.status.TenantDocuments;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.node.Node;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Adds the connection that holds a hung message to its row, because the queue's leader does not know it. It serves one request. */
final class HangConnections {
    /** Each row needs the answers of all nodes and routers. The rows that are left after this time get no connection. */
    private static final long BUDGET_MILLIS = 500;

    private final Node node;
    private final ClientLookup clients;
    private final Call call;
    private final long endMillis;

    HangConnections(Node node, ClientLookup clients, Call call, boolean wouldWait) {
        this.node = node;
        this.clients = clients;
        this.call = call;
        this.endMillis = wouldWait ? Long.MIN_VALUE : node.clock().nowMillis() + BUDGET_MILLIS;
    }

    /** Whether a lookup could wait for a silent node or a stuck loop. */
    static boolean wouldWait(ProblemList list) {
        return list.rows().stream()
                .map(row -> row.get("kind"))
                .anyMatch(kind -> ProblemKind.NODE_UNANSWERED.text().equals(kind)
                        || ProblemKind.OUT_OF_SERVICE.text().equals(kind));
    }

    Map<String, @Nullable Object> addTo(Map<String, @Nullable Object> row) {
        if (!(row.get(RingQueueProblems.SEQUENCE) instanceof String sequence)
                || node.clock().nowMillis() > endMillis) {
            return row;
        }
        VirtualHost vhost = node.broker().catalog().vhost(String.valueOf(row.get("vhost")));
        QueueRecord queue = vhost == null ? null : vhost.queue(String.valueOf(row.get("name")));
        if (queue == null) {
            return row;
        }
        long position = Sequences.position(queue, Long.parseLong(sequence));
        Map<String, @Nullable Object> holder = new HashMap<>();
        try {
            clients.find(about(queue), List.of(position)).addToDelivery(holder, position);
        } catch (HttpError e) {
            return row; // The queue has just been deleted, or a loop is stuck. The list must appear anyway.
        }
        if (!(holder.get(QueueClients.CONNECTION) instanceof String connection)) {
            return row;
        }
        String client = holder.get(QueueClients.CLIENT_NAME) instanceof String name
                ? " The client is '" + name + "', on the connection "
                : " The connection is ";
        Map<String, @Nullable Object> completed = new LinkedHashMap<>(row);
        completed.put(QueueClients.CONNECTION, connection);
        completed.put("cause", row.get("cause") + TenantDocuments.printable(client + connection + "."));
        return completed;
    }

    private Call about(QueueRecord queue) {
        return new Call(
                call.broker(),
                call.cluster(),
                call.user(),
                Map.of("vhost", queue.vhost(), "name", queue.name()),
                Map.of(),
                call.headers(),
                call.body(),
                call.memory());
    }
}

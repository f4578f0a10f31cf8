package io.jumpmq.management.api.problems;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.management.api.common.Sequences;
import io.jumpmq.management.api.connections.ClientLookup;
import io.jumpmq.management.api.connections.QueueClients;
import io.jumpmq.management.api.status.Problem;
import io.jumpmq.management.api.status.ProblemKind;
import io.jumpmq.management.api.status.RingQueueProblems;
import io.jumpmq.management.api.status.TenantDocuments;
import io.jumpmq.management.api.status.VerdictDocument;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.node.Node;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Adds the connection to a row about a hung message or a member, because the queue's leader does not know it. It serves one request. */
final class RowConnections {
    /** Each row needs the answers of all nodes and routers. The rows that are left after this time get no connection. */
    private static final long BUDGET_MILLIS = 500;

    private final Node node;
    private final ClientLookup clients;
    private final Call call;
    private final long endMillis;

    RowConnections(Node node, ClientLookup clients, Call call, boolean wouldWait) {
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
        VirtualHost vhost = node.broker().catalog().vhost(String.valueOf(row.get("vhost")));
        QueueRecord queue = vhost == null ? null : vhost.queue(String.valueOf(row.get("name")));
        if (queue == null || node.clock().nowMillis() > endMillis) {
            return row;
        }
        try {
            if (row.get(RingQueueProblems.SEQUENCE) instanceof String sequence) {
                return withHolder(row, queue, Sequences.position(queue, Long.parseLong(sequence)));
            }
            return row.get(Problem.MEMBER) instanceof String member ? withMember(row, queue, member) : row;
        } catch (HttpError e) {
            return row; // The queue has just been deleted, or a loop is stuck. The list must appear anyway.
        }
    }

    private Map<String, @Nullable Object> withHolder(
            Map<String, @Nullable Object> row, QueueRecord queue, long position) {
        Map<String, @Nullable Object> holder = new HashMap<>();
        clients.find(about(queue), List.of(position)).addToDelivery(holder, position);
        String client = holder.get(QueueClients.CLIENT_NAME) instanceof String name
                ? " The client is '" + name + "', on the connection "
                : " The connection is ";
        return completed(row, holder, row.get("cause") + client + holder.get(QueueClients.CONNECTION) + ".");
    }

    private Map<String, @Nullable Object> withMember(
            Map<String, @Nullable Object> row, QueueRecord queue, String member) {
        Map<String, @Nullable Object> client =
                clients.find(about(queue), List.of()).ofMember(member);
        return completed(row, client, VerdictDocument.withConnection(String.valueOf(row.get("cause")), member, client));
    }

    /** The row with the client's connection and a new cause, unless that connection is unknown. */
    private static Map<String, @Nullable Object> completed(
            Map<String, @Nullable Object> row, Map<String, @Nullable Object> client, String cause) {
        if (!(client.get(QueueClients.CONNECTION) instanceof String connection)) {
            return row;
        }
        Map<String, @Nullable Object> completed = new LinkedHashMap<>(row);
        completed.put(QueueClients.CONNECTION, connection);
        completed.put("cause", TenantDocuments.printable(cause));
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

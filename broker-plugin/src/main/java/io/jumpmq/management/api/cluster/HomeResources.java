package io.jumpmq.management.api.cluster;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.management.api.common.ClusterDocuments;
import io.jumpmq.management.api.common.Columns;
import io.jumpmq.management.api.queues.QueueDocuments;
import io.jumpmq.management.api.queues.ReplicaDocuments;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.ReplicaHealth;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** {@code /queues/VHOST/NAME/home}: moves a queue to another node. This class also reports the progress of moves. */
public final class HomeResources {
    private static final int MAX_SHOWN = 100;

    private final Node node;

    public HomeResources(Node node) {
        this.node = node;
    }

    public void addTo(Routes routes) {
        routes.put("/queues/{vhost}/{name}/home", Call::requireAdministrator, this::move);
    }

    private Answer move(Call call) {
        VirtualHost vhost = call.vhost();
        QueueRecord queue = vhost.requireQueue(call.at("name"));
        MemberState to = ClusterDocuments.named(node.cluster(), call.json().requiredText("node"));
        if (!to.isReachable()) {
            throw HttpError.badRequest(unreachable(to));
        }
        call.carryOut(
                new Command.MoveQueue(vhost.name(), queue.name(), to.member().id()));
        return Answer.done();
    }

    static String unreachable(MemberState target) {
        return "node '" + target.member().name() + "' is unreachable: restore it, or choose another node";
    }

    /**
     * The queues that are moving to another node or changing their leader, with the progress that their leaders report.
     * At most {@code MAX_SHOWN} are listed, the oldest queues first.
     */
    static List<Map<Object, @Nullable Object>> moves(Call call, QueueDocuments documents) {
        List<QueueRecord> queues = call.broker().catalog().vhosts().stream()
                .flatMap(vhost -> vhost.queues().stream())
                .filter(queue ->
                        queue.move() != null || ReplicaHealth.replicas(queue).successor() != null)
                .sorted(Comparator.comparingLong(QueueRecord::id))
                .limit(MAX_SHOWN)
                .toList();
        List<Map<Object, @Nullable Object>> moves = new ArrayList<>();
        for (Map<String, @Nullable Object> queue :
                documents.of(call.withoutQuery(), queues, Columns.of(List.of(ReplicaDocuments.MOVE)))) {
            if (queue.get(ReplicaDocuments.MOVE) instanceof Map<?, ?> move) {
                Map<Object, @Nullable Object> map = new LinkedHashMap<>();
                map.put("vhost", queue.get("vhost"));
                map.put("name", queue.get("name"));
                map.putAll(move);
                moves.add(map);
            }
        }
        return moves;
    }
}

package io.jumpmq.management.api;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueMove;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.QueueFigures;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Node;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** {@code /queues/VHOST/NAME/home}: on which node a queue's messages are, and how far those have come that move. */
final class HomeResources {
    private static final int MAX_SHOWN = 100;

    private final Node node;

    HomeResources(Node node) {
        this.node = node;
    }

    void addTo(Routes routes) {
        routes.put("/queues/{vhost}/{name}/home", Call::requireAdministrator, this::move)
                .post("/rebalance/queues", Call::requireAdministrator, call -> rebalance());
    }

    /** One node is balanced. */
    private Answer rebalance() {
        if (node.cluster().members().size() > 1) {
            throw HttpError.badRequest(
                    "rebalancing is not supported: move each queue with 'jumpmq cluster move QUEUE NODE'");
        }
        return Answer.done();
    }

    private Answer move(Call call) {
        VirtualHost vhost = call.vhost();
        QueueRecord queue = vhost.requireQueue(call.at("name"));
        MemberState to = ClusterDocuments.named(node.cluster(), call.json().requiredText("node"));
        if (!to.isReachable()) {
            throw HttpError.badRequest(
                    "node '" + to.member().name() + "' is unreachable: restore it, or choose another node");
        }
        call.carryOut(
                new Command.MoveQueue(vhost.name(), queue.name(), to.member().id()));
        return Answer.done();
    }

    /** The first that move, as this node knows. */
    static List<Map<String, @Nullable Object>> moves(Node node) {
        return node.broker().catalog().vhosts().stream()
                .flatMap(vhost -> vhost.queues().stream())
                .filter(queue -> queue.move() != null)
                .sorted(Comparator.comparingLong(queue -> queue.site().id()))
                .limit(MAX_SHOWN)
                .flatMap(queue -> Stream.ofNullable(move(node, queue)).map(move -> {
                    Map<String, @Nullable Object> map = new LinkedHashMap<>();
                    map.put("vhost", queue.vhost());
                    map.put("name", queue.name());
                    map.put("to", name(node, queue.home().node()));
                    map.putAll(move);
                    return map;
                }))
                .toList();
    }

    /** What of a queue is not at home yet; null: all is. */
    static @Nullable Map<String, @Nullable Object> move(Node node, QueueRecord queue) {
        QueueMove move = queue.move();
        if (move == null) {
            return null;
        }
        QueueFigures rest = queue.port().figures();
        NodeId from = move.from().node().node();
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("from", name(node, from));
        map.put(
                "from_reachable",
                node.cluster().members().stream()
                        .anyMatch(state -> state.member().id().equals(from) && state.isReachable()));
        map.put("messages_left", rest.ready() + rest.unacknowledged() + rest.dead());
        map.put("publishers_wait", move.isLastStep());
        return map;
    }

    /** What people call a member. */
    static String name(Node node, NodeId id) {
        return node.cluster().members().stream()
                .filter(state -> state.member().id().equals(id))
                .findFirst()
                .map(state -> state.member().name())
                .orElse(node.name());
    }
}

package io.jumpmq.management.api.cluster;

import io.jumpmq.broker.catalog.replica.NodeTags;
import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.management.api.common.ClusterDocuments;
import io.jumpmq.management.api.queues.QueueDocuments;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Control;
import io.jumpmq.management.node.Node;
import io.jumpmq.value.PlainValues;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code /cluster}: shows the cluster's members and catalog leader, removes members, and makes another node the catalog
 * leader.
 */
public final class ClusterResources {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.cluster");

    private final Node node;
    private final Cluster cluster;
    private final Control control;
    private final QueueDocuments queues;

    public ClusterResources(Node node, Control control, QueueDocuments queues) {
        this.queues = queues;
        this.node = node;
        this.control = control;
        this.cluster = node.cluster();
    }

    public void addTo(Routes routes) {
        routes.get("/cluster", call -> {
                    call.requireMonitor();
                    return Answer.of(status(call));
                })
                .get("/cluster/nodes/{name}/belongings", this::belongings)
                .delete("/cluster/nodes/{name}", this::forget)
                .put("/cluster/leader", Call::requireAdministrator, this::transfer);
    }

    private Map<String, Object> status(Call call) {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("name", node.clusterName());
        map.put("node", node.name());
        map.put("quorum", cluster.hasQuorum());
        List<MemberState> members = cluster.members();
        map.put("voting_note", VotingNote.of(members));
        map.put("nodes", members.stream().map(this::member).toList());
        map.put("links", ClusterDocuments.links(node));
        map.put("moves", HomeResources.moves(call, queues));
        return map;
    }

    private Map<String, @Nullable Object> member(MemberState state) {
        NodeTags tags = node.broker().catalog().cluster().tagsOf(state.member().id());
        Map<String, @Nullable Object> map = ClusterDocuments.member(state);
        map.put("node_tags", PlainValues.of(tags.values()));
        return map;
    }

    private Answer belongings(Call call) {
        call.requireMonitor();
        NodeId home = ClusterDocuments.named(cluster, call.at("name")).member().id();
        Map<String, Object> map =
                Call.await(node.broker().commands().look(catalog -> new NodeRemovalImpact(home).in(catalog)));
        List<MemberState> others = cluster.members().stream()
                .filter(state -> !state.member().id().equals(home))
                .toList();
        map.put("voting_note", VotingNote.of(others));
        map.put("is_current", cluster.members().stream().anyMatch(state -> state.role() == MemberState.Role.LEADER));
        return Answer.of(map);
    }

    private Answer forget(Call call) {
        call.requireAdministrator();
        MemberState state = ClusterDocuments.named(cluster, call.at("name"));
        Member gone = state.member();
        if (state.isReachable() && !gone.id().equals(cluster.self())) {
            throw HttpError.badRequest("node '" + gone.name()
                    + "' is running and would keep serving clients from a stale catalog: run 'jumpmq cluster leave'"
                    + " against it, or stop it first");
        }
        if (gone.id().equals(cluster.self())) {
            requireOtherReplicasInSync();
        }
        LOG.info("user '{}' is removing node '{}' from the cluster", call.user().name(), gone.name());
        Call.await(cluster.forget(gone.id(), call.user().name()));
        if (gone.id().equals(cluster.self())) {
            control.stop();
        }
        return Answer.done();
    }

    private void requireOtherReplicasInSync() {
        new NodeRemovalImpact(cluster.self())
                .incomplete(node.broker().catalog())
                .findAny()
                .ifPresent(queue -> {
                    throw HttpError.badRequest(
                            queue
                                    + (NodeRemovalImpact.isMoving(queue)
                                            ? " is moving, and would lose the messages that are on this node: wait until 'jumpmq cluster status' no longer lists it"
                                            : " has no other replica in sync, and would lose messages: wait until 'jumpmq queues quorum_status' shows one"));
                });
    }

    private Answer transfer(Call call) {
        Call.await(cluster.transferLeadership(
                ClusterDocuments.named(cluster, call.json().requiredText("name"))
                        .member()
                        .id()));
        return Answer.done();
    }
}

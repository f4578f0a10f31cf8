package io.jumpmq.management.api;

import io.jumpmq.broker.OperatorChannel;
import io.jumpmq.management.api.access.AccessResources;
import io.jumpmq.management.api.access.OwnPermissionResources;
import io.jumpmq.management.api.access.TopicPermissionResources;
import io.jumpmq.management.api.access.UserLimitResources;
import io.jumpmq.management.api.cluster.BulkReplicaResources;
import io.jumpmq.management.api.cluster.ClusterResources;
import io.jumpmq.management.api.cluster.HomeResources;
import io.jumpmq.management.api.cluster.QuorumChecks;
import io.jumpmq.management.api.cluster.ReplicaResources;
import io.jumpmq.management.api.cluster.RouterResources;
import io.jumpmq.management.api.common.LeaderRequests;
import io.jumpmq.management.api.common.ScatterGather;
import io.jumpmq.management.api.connections.ClientLookup;
import io.jumpmq.management.api.connections.ConnectionResources;
import io.jumpmq.management.api.contents.BulkKeyResources;
import io.jumpmq.management.api.contents.KeyBacklogResources;
import io.jumpmq.management.api.contents.KeyResources;
import io.jumpmq.management.api.contents.MemberResources;
import io.jumpmq.management.api.contents.MoveResources;
import io.jumpmq.management.api.contents.PeekResources;
import io.jumpmq.management.api.contents.RedriveResources;
import io.jumpmq.management.api.contents.RunningResources;
import io.jumpmq.management.api.contents.TenantResources;
import io.jumpmq.management.api.exchanges.BindingResources;
import io.jumpmq.management.api.exchanges.ExchangeResources;
import io.jumpmq.management.api.nodes.BackupResources;
import io.jumpmq.management.api.nodes.ControlResources;
import io.jumpmq.management.api.nodes.FeatureFlagResources;
import io.jumpmq.management.api.nodes.HealthResources;
import io.jumpmq.management.api.nodes.NodeResources;
import io.jumpmq.management.api.nodes.OverviewResources;
import io.jumpmq.management.api.parameters.GlobalParameterResources;
import io.jumpmq.management.api.parameters.ParameterResources;
import io.jumpmq.management.api.parameters.PolicyResources;
import io.jumpmq.management.api.parameters.ShovelResources;
import io.jumpmq.management.api.problems.ProblemHistory;
import io.jumpmq.management.api.problems.ProblemRecorder;
import io.jumpmq.management.api.problems.ProblemResources;
import io.jumpmq.management.api.queues.ClosingPreviews;
import io.jumpmq.management.api.queues.PauseResources;
import io.jumpmq.management.api.queues.PolicyPreviews;
import io.jumpmq.management.api.queues.QueueChangeResources;
import io.jumpmq.management.api.queues.QueueDocuments;
import io.jumpmq.management.api.queues.QueueResources;
import io.jumpmq.management.api.rings.RingDrainResources;
import io.jumpmq.management.api.rings.RingPauses;
import io.jumpmq.management.api.rings.RingResources;
import io.jumpmq.management.http.HttpMemory;
import io.jumpmq.management.http.RequestScheduler;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Control;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.NodeConditions;
import io.jumpmq.management.stats.Statistics;

/** Registers all routes of the HTTP API that this package implements. */
public final class ApiRoutes {
    private ApiRoutes() {}

    /**
     * Adds the routes of a running broker.
     *
     * @param parts runs the requests that other nodes forward to this one
     * @param memory the memory budget for those requests
     * @return what keeps the history up to date
     */
    public static ProblemRecorder addRunning(
            Routes routes,
            Node node,
            Statistics statistics,
            NodeConditions conditions,
            ProblemHistory history,
            Control control,
            RequestScheduler parts,
            HttpMemory memory) {
        ScatterGather gathering = new ScatterGather(node, parts, memory);
        ScatterGather withRouters = gathering.withRouters();
        OperatorChannel channel = new OperatorChannel(node.broker());
        new OverviewResources(node, gathering, statistics, control).addTo(routes);
        new HealthResources(node, channel).addTo(routes);
        new ConnectionResources(node, withRouters, statistics).addTo(routes.withoutQuorum());
        new ExchangeResources(node, withRouters, statistics, channel, node.format()).addTo(routes);
        QueueDocuments queues = new QueueDocuments(node, withRouters, statistics, channel);
        new QueueResources(queues, channel).addTo(routes);
        LeaderRequests leaders = new LeaderRequests(node, gathering);
        ClientLookup clients = new ClientLookup(withRouters, statistics);
        new MemberResources(node, leaders, clients).addTo(routes);
        new RunningResources(leaders, clients).addTo(routes.withoutQuorum());
        new TenantResources(node, leaders).addTo(routes);
        new HomeResources(node).addTo(routes);
        new BackupResources(node).addTo(routes.withoutQuorum());
        new ReplicaResources(node, queues).addTo(routes);
        new BulkReplicaResources(node).addTo(routes);
        new PeekResources(leaders).addTo(routes);
        new QueueChangeResources(leaders).addTo(routes);
        new PauseResources(leaders).addTo(routes.withoutQuorum());
        new KeyResources(leaders).addTo(routes.withoutQuorum());
        new MoveResources(leaders, channel).addTo(routes.withoutQuorum());
        new BulkKeyResources(leaders).addTo(routes.withoutQuorum());
        new KeyBacklogResources(leaders).addTo(routes.withoutQuorum());
        new RedriveResources(node, leaders).addTo(routes.withoutQuorum());
        new QuorumChecks(node).addTo(routes);
        RingPauses pauses = new RingPauses(node, gathering, leaders);
        new BindingResources(node, pauses).addTo(routes);
        new AccessResources(node, withRouters, statistics).addTo(routes);
        new TopicPermissionResources(node).addTo(routes);
        new OwnPermissionResources().addTo(routes);
        new UserLimitResources(node).addTo(routes);
        new PolicyResources().addTo(routes);
        new PolicyPreviews(queues).addTo(routes);
        new ClosingPreviews(queues, withRouters, statistics).addTo(routes);
        new ParameterResources(node).addTo(routes);
        new ShovelResources(node, gathering).addTo(routes.withoutQuorum());
        new GlobalParameterResources(node).addTo(routes);
        new FeatureFlagResources().addTo(routes.withoutQuorum());
        ProblemResources problems = new ProblemResources(node, gathering, clients, conditions, history, memory);
        new RingResources(node, gathering, statistics, queues, pauses, problems::forUser).addTo(routes);
        new RingDrainResources(node, gathering).addTo(routes);
        new ControlResources(control, node).addTo(routes.withoutQuorum());
        new NodeResources(node, gathering, control, conditions).addTo(routes);
        problems.addTo(routes);
        new ClusterResources(node, control, queues).addTo(routes.withoutQuorum());
        new RouterResources(node).addTo(routes);
        return problems.recorder();
    }

    /** Adds the routes that remain while the broker is stopped. */
    public static void addStopped(Routes routes, Node node, Control control) {
        new ControlResources(control, node).addStoppedTo(routes.withoutQuorum());
    }
}

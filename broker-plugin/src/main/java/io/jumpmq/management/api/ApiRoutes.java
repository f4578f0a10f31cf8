package io.jumpmq.management.api;

import io.jumpmq.broker.OperatorChannel;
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
        new UserLimitResources(node).addTo(routes);
        new PolicyResources().addTo(routes);
        new ParameterResources(node).addTo(routes);
        new ShovelResources(node, gathering).addTo(routes.withoutQuorum());
        new GlobalParameterResources(node).addTo(routes);
        new FeatureFlagResources().addTo(routes.withoutQuorum());
        new RingResources(node, gathering, queues, pauses).addTo(routes);
        new RingDrainResources(node, gathering).addTo(routes);
        new ControlResources(control, node).addTo(routes.withoutQuorum());
        new NodeResources(node, gathering, control, conditions).addTo(routes);
        ProblemResources problems = new ProblemResources(node, gathering, clients, conditions, history, memory);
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

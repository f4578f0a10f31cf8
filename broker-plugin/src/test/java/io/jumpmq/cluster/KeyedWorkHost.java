package io.jumpmq.cluster;

import io.jumpmq.simulation.SimulatedNode;
import java.util.List;

/** Shows the nodes and faults of a {@link KeyedWorkStory} to its {@link SharedRing}. */
record KeyedWorkHost(WorkContext context, WorkClients clients) implements SharedRingHost {
    @Override
    public long nowMillis() {
        return context.cluster().nowMillis();
    }

    @Override
    public void trace(String step) {
        context.cluster().trace(step);
    }

    @Override
    public int nextConnectionId() {
        return clients.nextConnectionId();
    }

    @Override
    public List<SimulatedNode> accepting() {
        return context.nodes().accepting().map(ClusteredNode::broker).toList();
    }

    @Override
    public boolean isCalm() {
        return context.cluster().faults.isCalm()
                && (!hasClassicQueues(context.plan())
                        || context.cluster().nodes().stream().allMatch(ClusteredNode::hasBegun));
    }

    /** A classic queue on a node that stays dead would stop the ring. */
    static boolean hasClassicQueues(WorkPlan plan) {
        return plan.hasClassicQueues() && !plan.losesNode();
    }

    @Override
    public boolean wasLostSince(SimulatedNode node, long millis) {
        return context.cluster().wasDownSince(memberOf(node), millis);
    }

    @Override
    public boolean isFromReplacedLeader(SimulatedNode node, String queue) {
        return context.replaced().checkDelivery(memberOf(node), queue) != null;
    }

    ClusteredNode memberOf(SimulatedNode node) {
        return context.cluster().node(node.broker().incarnation().node());
    }

    @Override
    public long reactionMillis() {
        return 500;
    }
}

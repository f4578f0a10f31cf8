package io.jumpmq.cli.ctl;

import io.jumpmq.cli.http.ManagementClient;
import java.util.List;
import java.util.Map;

/** The verbs of rabbitmq-upgrade, for rolling restarts. */
final class UpgradeVerbs {

    private UpgradeVerbs() {}

    static void addTo(Map<String, Verb> all) {
        all.put("drain", new Verb("drain", 0, 0, UpgradeVerbs::drain));
        all.put("post_upgrade", new Verb("post_upgrade", 0, 0, UpgradeVerbs::postUpgrade));
        all.put("revive", new Verb("revive", 0, 0, UpgradeVerbs::revive));
        all.put(
                "await_online_quorum_plus_one",
                new Verb("await_online_quorum_plus_one", 0, 0, UpgradeVerbs::awaitQuorumPlusOne));
    }

    private static void drain(CtlCommand ctl, List<String> arguments) {
        ctl.banner("Will put node " + NodeVerbs.node(ctl)
                + " into maintenance mode. The node will no longer serve any client traffic!");
        ctl.client().post(ManagementClient.path("ctl", "drain"), Map.of());
    }

    private static void revive(CtlCommand ctl, List<String> arguments) {
        ctl.banner("Will put node " + NodeVerbs.node(ctl)
                + " back into regular operating mode. The node will again serve client traffic.");
        ctl.client().post(ManagementClient.path("ctl", "revive"), Map.of());
    }

    private static void postUpgrade(CtlCommand ctl, List<String> arguments) {
        ctl.banner("Rebalancing queue leaders ...");
        ctl.client().post(ManagementClient.path("rebalance", "queues"), Map.of());
    }

    private static void awaitQuorumPlusOne(CtlCommand ctl, List<String> arguments) throws InterruptedException {
        ctl.banner("Will wait for a quorum + 1 of nodes to be online for " + ctl.timeoutSeconds + " seconds...");
        ctl.await(() -> ctl.client().get(ManagementClient.path("health", "checks", "node-is-quorum-critical")));
    }
}

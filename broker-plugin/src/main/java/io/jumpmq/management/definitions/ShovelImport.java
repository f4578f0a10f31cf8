package io.jumpmq.management.definitions;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.catalog.ShovelArguments;
import io.jumpmq.broker.catalog.ShovelSettings;
import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.management.api.parameters.RuntimeParameters;
import io.jumpmq.management.api.parameters.ShovelBacklog;
import io.jumpmq.management.api.parameters.ShovelParameters;
import io.jumpmq.management.http.Fields;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.value.AmqpException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Imports shovels. */
final class ShovelImport {
    private static final String DISCARDS = ShovelSettings.MANDATORY
            + " is set to false, so that the shovel discards unroutable messages, as in RabbitMQ; set it to true to"
            + " make the shovel wait for a route";

    private final ImportPlan plan;
    private final VhostImport vhosts;

    /** The shovels that exist already or that the file adds, each as a list of its virtual host and name. */
    private final Set<List<String>> shovels = new HashSet<>();

    ShovelImport(ImportPlan plan, VhostImport vhosts) {
        this.plan = plan;
        this.vhosts = vhosts;
        plan.catalog().shovels().forEach(shovel -> shovels.add(List.of(shovel.vhost(), shovel.name())));
    }

    /**
     * Adds a shovel. One that cannot run is skipped instead of failing the import, so that a node still starts with a
     * definitions file that release 0.2.0 accepted.
     */
    void add(ImportElement element, Fields fields, String importer) {

        String vhost = element.vhost();
        if (!vhosts.willExist(vhost)) {
            element.skip("its virtual host does not exist");
            return;
        }
        try {
            String user = fields.text(RuntimeParameters.DECLARED_BY, "");
            Shovel given = new Shovel(vhost, element.name(), user, ShovelParameters.value(fields));
            boolean discards = plan.isRabbitMqExport() && given.waitsByDefault();
            Shovel shovel = discards ? given.discarding() : given;
            List<String> key = List.of(vhost, shovel.name());
            shovel.requireAcceptable(shovels.size() - (shovels.contains(key) ? 1 : 0));
            ChangeCodec.require(new Change.ShovelSet(shovel));
            checkArguments(element, shovel);
            if (plan.applies()) {
                ShovelBacklog.dropUnusedBuffers(plan.node().broker(), shovel, importer);
            }
            shovels.add(key);
            plan.afterwards(() -> ShovelParameters.warnings(plan.node(), shovel).forEach(element::warn));
            element.add(new Command.SetShovel(shovel));
            if (discards) {
                element.warn(DISCARDS);
            }
        } catch (HttpError | AmqpException e) {
            element.skip(String.valueOf(e.getMessage()));
        }
    }

    /** Refuses a shovel's invalid arguments. In JumpMQ's own export it only warns: release 0.3.0 stored them unchecked. */
    private void checkArguments(ImportElement element, Shovel shovel) {
        try {
            ShovelArguments.requireValid(shovel, plan.catalog());
        } catch (AmqpException e) {
            if (!plan.isJumpMqExport()) {
                throw e;
            }
            element.warn(String.valueOf(e.getMessage()));
        }
    }
}

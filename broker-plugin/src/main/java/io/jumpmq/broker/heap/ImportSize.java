package io.jumpmq.broker.heap;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.EffectivePolicy;
import io.jumpmq.broker.catalog.LocatorArgument;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.VirtualHost;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Estimates what an import adds to a node's objects and to its reserve for a failover. Use it on the catalog's loop. */
final class ImportSize {
    private final Catalog catalog;

    /** The policies that each virtual host has when the current command runs. */
    private final Map<String, List<Policy>> policies = new HashMap<>();

    private ImportSize(Catalog catalog) {
        this.catalog = catalog;
    }

    static long bytesOf(List<Command> commands, Catalog catalog) {
        ImportSize size = new ImportSize(catalog);
        long bytes = 0;
        for (Command command : commands) {
            bytes += size.add(command);
        }
        return bytes;
    }

    private long add(Command command) {
        if (command instanceof Command.SetPolicy set) {
            Policy policy = set.policy();
            List<Policy> all = policiesOf(set.vhost());
            all.removeIf(old -> old.name().equals(policy.name()) && old.operator() == policy.operator());
            all.add(policy);
        }
        Creation creation = Creation.of(command, catalog);
        if (creation == null) {
            return 0;
        }
        return command instanceof Command.DeclareQueue queue
                ? queueBytes(queue)
                : creation.kind().typicalBytes();
    }

    /** Of queues whose leaders are spread, a node leads its own share, and reserves memory for one other node's. */
    private long queueBytes(Command.DeclareQueue queue) {
        ClusterRecord cluster = catalog.cluster();
        long leaders = cluster.members().stream()
                .filter(member -> cluster.availability().isEligible(member.id()))
                .count();
        return leaders > 2 && isSpread(queue)
                ? Census.RECORD_BYTES + 2 * Census.LEADER_BYTES / leaders
                : Census.queueBytes(catalog);
    }

    private boolean isSpread(Command.DeclareQueue queue) {
        Change.QueueDeclared declared = new Change.QueueDeclared(
                queue.vhost(),
                queue.name(),
                0,
                queue.durable(),
                queue.autoDelete(),
                queue.connection().node(),
                null,
                queue.arguments());
        EffectivePolicy policy = EffectivePolicy.of(policiesOf(queue.vhost()), declared);
        return LocatorArgument.isBalanced(declared, policy, queue.isSpread());
    }

    private List<Policy> policiesOf(String name) {
        return policies.computeIfAbsent(name, unused -> {
            VirtualHost vhost = catalog.vhost(name);
            return vhost == null ? new ArrayList<>() : new ArrayList<>(vhost.policies());
        });
    }
}

package io.jumpmq.broker.catalog.upgrade;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.CatalogFeature;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.value.AmqpException;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/** Derives the changes of a command at an earlier catalog version from those that the present rules give. */
public final class OldEntries {
    private final Catalog catalog;
    private final ClusterRecord cluster;
    private final Function<Command, List<Change>> present;

    private OldEntries(Catalog catalog, Function<Command, List<Change>> present) {
        this.catalog = catalog;
        this.cluster = catalog.cluster();
        this.present = present;
    }

    /**
     * Returns the changes of a command by the rules of the catalog's version.
     *
     * @param present decides a command by the present rules
     * @throws AmqpException if the command is refused
     */
    public static List<Change> decide(Catalog catalog, Command command, Function<Command, List<Change>> present) {
        ClusterRecord cluster = catalog.cluster();
        return cluster.founded() == null || cluster.version() >= ClusterRecord.CATALOG_VERSION
                ? present.apply(command)
                : new OldEntries(catalog, present).decide(command);
    }

    private List<Change> decide(Command command) {
        OldRefusals.requireSupported(command, catalog);
        if (command instanceof Command.DeclareExchange declare) {
            return OldExchanges.declare(catalog, declare, present);
        }
        List<Change> changes = present.apply(command);
        if (command instanceof Command.DeclareQueue) {
            changes.forEach(change -> OldRefusals.requireSupported(change, cluster));
        }
        return UnlimitedDeliveries.complete(catalog, command, changes).stream()
                .flatMap(change -> oldForm(command, change))
                .toList();
    }

    /** The changes that the catalog's version has in place of a present one. */
    private Stream<Change> oldForm(Command command, Change change) {
        if (isOmitted(command, change)) {
            return Stream.empty();
        } else if (change instanceof Change.WaitsEnded ended && !cluster.has(CatalogFeature.BOUNDED_WAITS)) {
            return catalog.requireVhost(ended.vhost()).ringWaits().ofQueue(ended.queueId()).stream()
                    .takeWhile(ringWait -> ringWait.epoch() <= ended.epoch())
                    .map(ringWait -> new Change.WaitEnded(ended.vhost(), ringWait.queueId(), ringWait.epoch()));
        } else if (change instanceof Change.RetirementSet set
                && set.retirement().isFinished()
                && !cluster.has(CatalogFeature.LASTING_RETIREMENTS)) {
            return Stream.of(new Change.RetirementEnded(
                    set.vhost(), set.retirement().exchange(), set.retirement().queue()));
        }
        return Stream.of(change);
    }

    private boolean isOmitted(Command command, Change change) {
        if (change instanceof Change.OperatorWeightSet || change instanceof Change.OperatorWeightRemoved) {
            return !cluster.has(CatalogFeature.OPERATOR_WEIGHTS);
        } else if (change instanceof Change.OrderLost && command instanceof Command.ReleaseRing) {
            return !cluster.has(CatalogFeature.BOUNDED_WAITS);
        }
        return change instanceof Change.ShovelSet
                && (command instanceof Command.DeleteUser || command instanceof Command.RecordShovelOffset)
                && !cluster.has(CatalogFeature.LASTING_BUFFERS);
    }
}

package io.jumpmq.broker.catalog.upgrade;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.CatalogFeature;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueSetting;
import io.jumpmq.broker.catalog.TextValues;
import io.jumpmq.value.AmqpException;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The rule for a negative delivery limit before {@link CatalogFeature#UNLIMITED_DELIVERIES}. */
final class UnlimitedDeliveries {
    private static final CatalogFeature FEATURE = CatalogFeature.UNLIMITED_DELIVERIES;

    private UnlimitedDeliveries() {}

    /**
     * Returns a command's changes. If they store the first negative limit, a raise of the catalog version follows them.
     *
     * @throws AmqpException PRECONDITION_FAILED if a member does not support the limit
     */
    static List<Change> complete(Catalog catalog, Command command, List<Change> changes) {
        ClusterRecord cluster = catalog.cluster();
        if (cluster.has(FEATURE) || !(limitOf(catalog, command) instanceof Number limit) || limit.longValue() >= 0) {
            return changes;
        } else if (!cluster.allKnow(FEATURE.version())) {
            throw ClusterRecord.unsupported("a delivery limit of " + limit);
        }
        Change raised = new Change.CatalogVersionRaised(FEATURE.version());
        return changes.isEmpty()
                ? changes
                : Stream.concat(changes.stream(), Stream.of(raised)).toList();
    }

    private static @Nullable Object limitOf(Catalog catalog, Command command) {
        if (command instanceof Command.DeclareQueue declare) {
            return TextValues.typed(declare, catalog).arguments().get(QueueSetting.DELIVERY_LIMIT.argument());
        }
        return command instanceof Command.SetPolicy set
                ? set.policy().definition().get(QueueSetting.DELIVERY_LIMIT.key())
                : null;
    }
}

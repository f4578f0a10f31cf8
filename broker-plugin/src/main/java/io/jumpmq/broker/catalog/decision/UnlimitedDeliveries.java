package io.jumpmq.broker.catalog.decision;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueSetting;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The rule by which a negative delivery limit is decided while the catalog version is lower than 3.
 */
final class UnlimitedDeliveries {
    /** The first {@linkplain ClusterRecord#version catalog version} that allows negative delivery limits. */
    private static final int VERSION = 3;

    private UnlimitedDeliveries() {}

    /**
     * Checks that all members support a command's negative delivery limit, if it has one.
     *
     * @return the change that raises the catalog version to {@link #VERSION} if it is still lower, as in a cluster that
     *     has only its founding node; otherwise nothing
     * @throws AmqpException PRECONDITION_FAILED if a member does not support the limit
     */
    static List<Change> requireKnown(Command command, ClusterRecord cluster) {
        if (cluster.founded() == null
                || cluster.version() >= VERSION
                || !(limitOf(command) instanceof Number limit)
                || limit.longValue() >= 0) {
            return List.of();
        }
        if (cluster.members().stream().allMatch(member -> cluster.versionOf(member.id()) >= VERSION)) {
            return List.of(new Change.CatalogVersionRaised(VERSION));
        }
        throw new AmqpException(
                ReplyCode.PRECONDITION_FAILED,
                "a delivery limit of " + limit
                        + " is not supported by all nodes of the cluster: finish the upgrade first");
    }

    private static @Nullable Object limitOf(Command command) {
        if (command instanceof Command.DeclareQueue declare) {
            return declare.arguments().get(QueueSetting.DELIVERY_LIMIT.argument());
        }
        return command instanceof Command.SetPolicy set
                ? set.policy().definition().get(QueueSetting.DELIVERY_LIMIT.key())
                : null;
    }
}

package io.jumpmq.broker.catalog.decision;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.ElasticType;
import io.jumpmq.broker.catalog.RetirementRules;
import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.value.AmqpException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Describes which catalog changes a router of release 0.2.0 can read. The cluster enables new kinds of change without
 * waiting for routers to be upgraded. If routing does not depend on such a change, a node withholds it from an old
 * router. If routing does, the node refuses the command that would produce it.
 */
public final class OlderRouters {
    /** The highest tag in {@link ChangeCodec} that release 0.2.0 knows. */
    private static final int LAST_TAG = 72;

    private OlderRouters() {}

    /**
     * Whether this change must be withheld from a 0.2.0 router, which gets a catalog snapshot instead. These are the
     * changes to shovels, those that record a loss of order, and those that begin or end several ring waits at once.
     * The router still learns of the waits, because the snapshot has a separate change for each.
     */
    public static boolean omits(Change change) {
        return change instanceof Change.WaitsBegun
                || change instanceof Change.WaitsEnded
                || change instanceof Change.OrderLost
                || change instanceof Change.ShovelSet
                || change instanceof Change.ShovelDeleted;
    }

    /** Whether a 0.2.0 router can apply a change. */
    public static boolean reads(Change change) {
        return !omits(change) && unsupported(change) == null;
    }

    /** Names the first feature in these changes that a 0.2.0 router cannot read. */
    public static Optional<String> unsupportedIn(List<Change> changes) {
        return changes.stream()
                .map(OlderRouters::unsupported)
                .filter(Objects::nonNull)
                .findFirst();
    }

    /**
     * Names the feature that a command would introduce and that a 0.2.0 router cannot read. Empty if there is none, or
     * if the catalog already contains such a feature.
     */
    public static Optional<String> introducedBy(Command command, Catalog catalog) {
        try {
            return unsupportedIn(Decisions.decide(catalog, command))
                    .filter(feature -> unsupportedIn(catalog.snapshot()).isEmpty());
        } catch (AmqpException e) {
            // The command is invalid anyway. If it still is when the cluster executes it, the client gets the error
            // then.
            return Optional.empty();
        }
    }

    private static @Nullable String unsupported(Change change) {
        if (change instanceof Change.QueueDeclared queue) {
            return ElasticType.isNamedIn(queue.arguments()) ? "the queue type elastic" : null;
        } else if (change instanceof Change.PolicySet set && RetirementRules.isNamedIn(set.policy())) {
            return "a policy with the key retire-after";
        } else if (change instanceof Change.PolicySet set) {
            return OptionUpgrade.isAuto(set.policy()) ? "a policy with the balance auto" : null;
        } else if (change instanceof Change.OverridesSet set) {
            return ElasticUpgrade.hasFraction(set.weights()) ? "a weight below 1" : null;
        } else if (change instanceof Change.RetirementSet) {
            return "retiring a queue";
        }
        return omits(change) || Byte.toUnsignedInt(ChangeCodec.encode(change)[0]) <= LAST_TAG
                ? null
                : "the catalog record " + change.getClass().getSimpleName();
    }
}

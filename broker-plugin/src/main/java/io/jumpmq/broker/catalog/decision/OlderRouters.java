package io.jumpmq.broker.catalog.decision;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.RingSettings;
import io.jumpmq.broker.catalog.codec.ChangeCodec;
import io.jumpmq.broker.exchange.ConsistentHashExchange;
import io.jumpmq.value.AmqpException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Describes which catalog changes the routers of earlier releases can read; the oldest release comes first. The cluster
 * enables new kinds of change without waiting for routers to be upgraded. If routing does not depend on such a change,
 * a node withholds it from an old router. If routing does, the node refuses the command that would produce it.
 */
public enum OlderRouters {
    RELEASE_0_4(81),
    RELEASES_0_5_TO_1_0(86);

    /** The highest tag in {@link ChangeCodec} that these routers know. */
    private final int lastTag;

    OlderRouters(int lastTag) {
        this.lastTag = lastTag;
    }

    /** A running router of an earlier release. */
    public record Running(String name, OlderRouters release) {}

    /** The routers of a release; null if they can read every change. */
    public static @Nullable OlderRouters of(String version) {
        return switch (version) {
            case "0.4.0" -> RELEASE_0_4;
            case "0.5.0", "0.6.0", "1.0.0" -> RELEASES_0_5_TO_1_0;
            default -> null;
        };
    }

    /**
     * Whether this change must be withheld from these routers, which get a catalog snapshot instead. That holds for
     * the records of weights that they do not know, since only nodes decide binds. It also holds for a
     * redeclared exchange, which a snapshot has as an ordinary declaration.
     */
    private boolean omits(Change change) {
        return (change instanceof Change.OperatorWeightSet
                        || change instanceof Change.OperatorWeightRemoved
                        || change instanceof Change.AuthoredWeightSet
                        || change instanceof Change.AuthoredWeightRemoved
                        || change instanceof Change.ExchangeRedeclared)
                && !knowsTagOf(change);
    }

    private boolean knowsTagOf(Change change) {
        return Byte.toUnsignedInt(ChangeCodec.encode(change)[0]) <= lastTag;
    }

    /** Whether these routers can apply a change. */
    public boolean reads(Change change) {
        return !omits(change) && unsupported(change) == null && !setsSpreadKey(change);
    }

    /** Those of the changes that these routers can apply, with each policy in a form that they can read. */
    public List<Change> readable(List<Change> changes) {
        return changes.stream()
                .map(change -> setsSpreadKey(change) ? withoutSpreadKey((Change.PolicySet) change) : change)
                .filter(this::reads)
                .toList();
    }

    private static boolean setsSpreadKey(Change change) {
        return change instanceof Change.PolicySet set && RingUpgrade.hasSpreadKey(set.policy());
    }

    /**
     * Only leaders need that key. The policy itself must stay, because it displaces others, and it needs a key. So it gets one with the
     * default value.
     */
    private static Change withoutSpreadKey(Change.PolicySet set) {
        Map<String, Object> keys = new TreeMap<>(set.policy().declared());
        keys.remove(RingSettings.SPREAD_CONSUMERS);
        keys.putIfAbsent(RingSettings.RETIRE_AFTER, 0L);
        return new Change.PolicySet(set.vhost(), set.policy().with(keys));
    }

    /** Names the first feature in these changes that these routers cannot read. */
    public Optional<String> unsupportedIn(List<Change> changes) {
        return changes.stream().map(this::unsupported).filter(Objects::nonNull).findFirst();
    }

    /**
     * Names the feature that a command would introduce and that these routers cannot read. Empty if there is none, or
     * if the catalog already contains such a feature.
     */
    public Optional<String> introducedBy(Command command, Catalog catalog) {
        try {
            return unsupportedIn(Decisions.decide(catalog, command))
                    .filter(feature -> unsupportedIn(catalog.snapshot()).isEmpty());
        } catch (AmqpException e) {
            // The command is invalid anyway. If it still is when the cluster executes it, the client gets the error
            // then.
            return Optional.empty();
        }
    }

    private @Nullable String unsupported(Change change) {
        if (this == RELEASE_0_4 && change instanceof Change.ExchangeDeclared exchange && exchange.seeded()) {
            return "the argument " + ConsistentHashExchange.SEED;
        } else if (this == RELEASE_0_4 && change instanceof Change.QueueChanged) {
            return "changing a queue";
        }
        return omits(change) || knowsTagOf(change)
                ? null
                : "the catalog record " + change.getClass().getSimpleName();
    }
}

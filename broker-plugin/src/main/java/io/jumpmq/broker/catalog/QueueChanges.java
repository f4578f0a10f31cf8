package io.jumpmq.broker.catalog;

import io.jumpmq.broker.catalog.SettingRule.Changes;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Decides a change of a queue's arguments. It changes no state, and any thread may call it for a preview. */
public final class QueueChanges {
    /** How many sets of earlier arguments a queue accepts in declarations: the first, and the latest ones. */
    public static final int MAX_EARLIER = 20;

    private static final String REPLACEMENT =
            "To replace the queue and keep each key in order: declare the new queue, stop the publishers,"
                    + " move the bindings to the new queue, and start the publishers again. Once the consumers have emptied the old queue, start them on the new one";

    private final QueueRecord queue;
    private final Command.ChangeQueue command;

    private QueueChanges(QueueRecord queue, Command.ChangeQueue command) {
        this.queue = queue;
        this.command = command;
    }

    /** A queue outside the catalog with the settings that this one would have if its virtual host had these policies. */
    public static QueueRecord underPolicies(QueueRecord queue, Iterable<Policy> policies) {
        return new QueueRecord(queue.current(), EffectivePolicy.of(policies, queue.current()));
    }

    /** Returns the changes of a command; none if the queue has these arguments already. */
    public static List<Change> decide(QueueRecord queue, Command.ChangeQueue command, ClusterRecord cluster) {
        Change.QueueChanged change = of(queue, command, cluster);
        if (change.equals(unchanged(queue))) {
            return List.of();
        }
        return change.tenants() || queue.tenantOverrides().isEmpty()
                ? List.of(change)
                : List.of(queue.overridesSet(queue.memberWeights(), List.of()), change);
    }

    /**
     * Returns a queue's arguments after a command.
     *
     * @throws AmqpException if the result is invalid, or an argument cannot change
     */
    public static Change.QueueChanged of(QueueRecord queue, Command.ChangeQueue command, ClusterRecord cluster) {
        return new QueueChanges(queue.requireOrdinary(), command).result(cluster);
    }

    /** Whether a queue was changed, or keeps an argument as text. */
    public static boolean isUsedBy(QueueRecord queue) {
        return queue.changed() != null || !queue.current().texts().isEmpty();
    }

    private static Change.QueueChanged unchanged(QueueRecord queue) {
        Change.QueueDeclared now = queue.current();
        return new Change.QueueChanged(
                now.vhost(),
                now.name(),
                now.id(),
                now.arguments(),
                now.elastic(),
                now.tenants(),
                now.texts(),
                queue.settings().keyChanges(),
                queue.earlierArguments());
    }

    private Change.QueueChanged result(ClusterRecord cluster) {
        FieldTable given = queue.declaredArguments();
        for (String name : command.removed()) {
            given = given.without(name);
        }
        for (Map.Entry<String, @Nullable Object> value :
                command.values().toMap().entrySet()) {
            given = given.with(value.getKey(), value.getValue());
        }
        // Arguments that an earlier release stored and ignored take effect only if the change names them.
        boolean readsElastic = queue.isElastic() || sets(QueueSetting.TYPE) || sets(QueueSetting.ELASTIC);
        FieldTable typed = TextValues.typed(given, readsElastic);
        boolean isElastic = readsElastic && QueueArguments.asksForElastic(typed);
        boolean readsTenants = queue.hasTenants()
                || !queue.isElastic()
                || sets(QueueSetting.TENANT_HEADER)
                || sets(QueueSetting.TENANT_WORD);
        Change.QueueDeclared after = queue.current()
                .with(
                        typed,
                        isElastic,
                        isElastic && readsTenants && QueueArguments.asksForTenants(typed),
                        TextValues.converted(given, typed));

        requireSameKind(after);
        command.values().toMap().keySet().stream().sorted().forEach(name -> requireChangeable(name, after, cluster));
        command.removed().forEach(name -> requireChangeable(name, after, cluster));
        ArgumentChecks.requireValid(after, cluster);
        if (QueueArguments.isQuorum(typed)) {
            GroupSize.requireValid(after, cluster);
            PlacementTag.requireValid(after, cluster);
        }
        boolean keepsKeys =
                queue.settings().findsKeysAs(QueueArguments.settings(after, EffectivePolicy.NONE, Map.of()));
        return new Change.QueueChanged(
                after.vhost(),
                after.name(),
                after.id(),
                typed,
                after.elastic(),
                after.tenants(),
                after.texts(),
                queue.settings().keyChanges() + (keepsKeys ? 0 : 1),
                earlier(typed));
    }

    private boolean sets(QueueSetting setting) {
        return command.values().has(setting.argument());
    }

    private void requireSameKind(Change.QueueDeclared after) {
        String invalidType = ArgumentChecks.fault(QueueSetting.TYPE, after.arguments());
        if (invalidType != null) {
            throw ArgumentChecks.invalid(after, QueueArguments.TYPE, invalidType);
        } else if (QueueArguments.isQuorum(after.arguments())
                && !queue.settings().quorum()) {
            throw refusal(
                    "a classic queue cannot become a replicated one, which the types quorum and elastic are. With x-elastic=true, it keeps each key in order without replicas. "
                            + REPLACEMENT);
        } else if (queue.settings().quorum() && !QueueArguments.isQuorum(after.arguments())) {
            throw refusal("a replicated queue cannot become a classic one. " + REPLACEMENT);
        } else if (queue.isElastic() && !after.elastic()) {
            throw refusal("an elastic queue cannot become a plain one. " + REPLACEMENT);
        }
    }

    private void requireChangeable(String name, Change.QueueDeclared after, ClusterRecord cluster) {
        QueueSetting setting = QueueSetting.knownTo(cluster, name);
        boolean isSet = after.arguments().has(name);
        if (queue.arguments().has(name)
                && (isSet ? Inequivalence.same(after.arguments(), queue.arguments(), name) : setting == null)) {
            return; // It stays as it is, or is removed and had no effect.
        } else if (setting == null && QueueSetting.ofArgument(name) != null) {
            throw ClusterRecord.unsupported(name);
        } else if (setting == null) {
            throw refusal(name + " is not a setting of queues: " + IgnoredSettings.whyUnknown(name));
        }
        Changes changes = setting.rule().changes();
        boolean isFixed =
                changes == Changes.NEVER || (changes == Changes.WITH_TYPE && after.elastic() == queue.isElastic());
        boolean fits = setting.rule().fit().includes(after);
        if (isSet && !fits && setting != QueueSetting.ELASTIC) {
            throw refusal(
                    name + " would have no effect: " + setting.rule().fit().reason());
        } else if (isFixed
                && fits
                && !Objects.equals(
                        setting.resolve(after.arguments(), EffectivePolicy.NONE).value(),
                        setting.resolve(queue.arguments(), EffectivePolicy.NONE).value())) {
            throw refusal(name + " is fixed. "
                    + (setting == QueueSetting.INITIAL_GROUP_SIZE
                            ? "To get more replicas, set " + GroupSize.TARGET
                            : REPLACEMENT));
        }
    }

    private List<FieldTable> earlier(FieldTable next) {
        List<FieldTable> all = new ArrayList<>(queue.earlierArguments());
        Stream.concat(command.earlier().stream(), Stream.of(queue.arguments()))
                .filter(arguments -> !arguments.equals(next) && !all.contains(arguments))
                .forEachOrdered(all::add);
        if (all.size() > MAX_EARLIER) {
            all.subList(1, 1 + all.size() - MAX_EARLIER).clear();
        }
        return List.copyOf(all);
    }

    private AmqpException refusal(String why) {
        return new AmqpException(ReplyCode.PRECONDITION_FAILED, "cannot change " + queue + ": " + why);
    }
}

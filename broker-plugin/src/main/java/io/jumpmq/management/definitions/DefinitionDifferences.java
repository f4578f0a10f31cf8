package io.jumpmq.management.definitions;

import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueChanges;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.management.api.common.Needs;
import io.jumpmq.management.api.common.NextCommand;
import io.jumpmq.management.api.rings.RingDocuments;
import io.jumpmq.management.api.status.Problem;
import io.jumpmq.management.api.status.ProblemKind;
import io.jumpmq.management.node.KeptObjects;
import io.jumpmq.ring.RingState;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares the elements of a definitions file with existing objects. It words each difference as a problem for {@code
 * load_definitions}, or as a warning for an import.
 */
final class DefinitionDifferences {
    private static final int MAX_LISTED = 10;
    private static final String OR_EDIT = " To keep it as it is, edit the file and restart the node.";

    private DefinitionDifferences() {}

    static KeptObjects.Comparison of(Command.DeclareQueue wanted) {
        return vhost -> Optional.ofNullable(vhost.queue(wanted.name())).flatMap(queue -> compare(wanted, queue));
    }

    static KeptObjects.Comparison of(Command.DeclareExchange wanted) {
        return vhost ->
                Optional.ofNullable(vhost.exchange(wanted.name())).flatMap(exchange -> compare(wanted, exchange));
    }

    /** Finds out whether a ring hashes differently. {@link RingInFiles} compares its destinations. */
    static KeptObjects.Comparison of(String exchange, RingDocuments.Contents wanted) {
        return vhost -> Optional.ofNullable(vhost.exchange(exchange)).flatMap(ring -> compare(wanted, ring));
    }

    /** The row for a policy that a start has skipped. Only another file ends it. */
    static KeptObjects.Comparison ofSkippedPolicy(ImportElement policy) {
        String cause = "The " + policy.item().description() + " in load_definitions was skipped, so none of its keys"
                + " applies: " + policy.skipReason() + ".";
        String verb = policy.section() == DefinitionSection.POLICIES ? "list_policies" : "list_operator_policies";
        return vhost -> Optional.of(new Problem("vhost", vhost.name(), vhost.name())
                .is(ProblemKind.DEFINITION_DIFFERS, true, null, cause)
                .next(
                        "Remove those keys or the whole policy from the file, and restart the node.",
                        new NextCommand("ctl " + verb, vhost.name())));
    }

    /** Says which arguments of an accepted declaration have not reached the queue, because it already existed. */
    static Optional<String> warning(Command.DeclareQueue wanted, VirtualHost vhost) {
        return Optional.ofNullable(vhost.queue(wanted.name())).flatMap(queue -> {
            List<ArgumentDifference> arguments = ArgumentDifference.between(wanted.arguments(), queue.arguments());
            return kept(arguments)
                    .map(text -> changesInPlace(queue, wanted, arguments)
                            ? text + ". To apply the file's, run \"" + change(queue, arguments) + "\""
                            : text + ". That cannot be changed in place");
        });
    }

    /** The same for an exchange. */
    static Optional<String> warning(Command.DeclareExchange wanted, VirtualHost vhost) {
        return Optional.ofNullable(vhost.exchange(wanted.name()))
                .flatMap(exchange -> kept(ArgumentDifference.between(wanted.arguments(), exchange.arguments())))
                .map(text -> text + ". An exchange cannot be changed in place");
    }

    private static Optional<String> kept(List<ArgumentDifference> arguments) {
        return arguments.isEmpty()
                ? Optional.empty()
                : Optional.of("it exists, and keeps its arguments: "
                        + listed(arguments.stream()
                                .map(ArgumentDifference::describe)
                                .toList()));
    }

    /** The command that takes queues off a ring. */
    static String removal(String vhost, String exchange, List<String> queues) {
        return removing(vhost, exchange, queues).toString();
    }

    static NextCommand removing(String vhost, String exchange, List<String> queues) {
        Stream<String> weights = queues.stream().map(queue -> queue + "=0");
        return new NextCommand(
                queues.isEmpty() ? "ring show" : "ring set",
                vhost,
                Stream.concat(Stream.of(exchange), weights).toArray(String[]::new));
    }

    private static Optional<Map<String, @Nullable Object>> compare(Command.DeclareQueue wanted, QueueRecord queue) {
        List<String> differences = new ArrayList<>();
        add(differences, "durable", wanted.durable(), queue.durable());
        add(differences, "auto_delete", wanted.autoDelete(), queue.autoDelete());
        add(differences, "exclusive", wanted.exclusive(), queue.isExclusive());
        List<ArgumentDifference> arguments = ArgumentDifference.between(wanted.arguments(), queue.arguments());
        boolean inPlace = differences.isEmpty() && changesInPlace(queue, wanted, arguments);
        boolean isOutdated = differences.isEmpty()
                && queue.earlierArguments().stream()
                        .anyMatch(earlier -> ArgumentDifference.between(wanted.arguments(), earlier)
                                .isEmpty());
        arguments.forEach(one -> differences.add(one.describe()));
        if (isOutdated) {
            return problem("queue", queue.vhost(), queue.name(), differences, false)
                    .map(problem -> problem.next(
                            "The file has the arguments from before the queue was changed. Give the file the present ones, and restart the node.",
                            new NextCommand("ctl list_queues", queue.vhost(), "name", "arguments")));
        }
        return problem("queue", queue.vhost(), queue.name(), differences, true)
                .map(problem -> inPlace
                        ? problem.next(
                                "Change the queue in place." + OR_EDIT,
                                change(queue, arguments).needing(Needs.CONFIGURE_QUEUE))
                        : problem.next(
                                "That cannot be changed in place: stop its publishers, let it drain, delete it, and restart the node."
                                        + OR_EDIT,
                                new NextCommand("ctl delete_queue", queue.vhost(), queue.name())
                                        .with("--if-empty")
                                        .needing(Needs.CONFIGURE_QUEUE)));
    }

    /** Whether {@code jumpmq queues change} can apply the differences, once all nodes support it. */
    private static boolean changesInPlace(
            QueueRecord queue, Command.DeclareQueue wanted, List<ArgumentDifference> differences) {
        Map<String, @Nullable Object> values = new TreeMap<>();
        List<String> removed = new ArrayList<>();
        for (ArgumentDifference one : differences) {
            if (!one.isPlain()) {
                return false;
            } else if (one.wanted() == null) {
                removed.add(one.name());
            } else {
                values.put(one.name(), wanted.arguments().get(one.name()));
            }
        }
        try {
            QueueChanges.of(
                    queue,
                    new Command.ChangeQueue(queue.vhost(), queue.name(), FieldTable.of(values), removed, List.of()),
                    new ClusterRecord());
            return true;
        } catch (AmqpException e) {
            return false;
        }
    }

    private static NextCommand change(QueueRecord queue, List<ArgumentDifference> arguments) {
        Stream<String> values =
                arguments.stream().filter(one -> one.wanted() != null).map(one -> one.name() + "=" + one.wanted());
        NextCommand command = new NextCommand(
                "queues change",
                queue.vhost(),
                Stream.concat(Stream.of(queue.name()), values).toArray(String[]::new));
        arguments.stream().filter(one -> one.wanted() == null).forEach(one -> command.with("--remove", one.name()));
        return command;
    }

    private static Optional<Map<String, @Nullable Object>> compare(
            Command.DeclareExchange wanted, ExchangeRecord exchange) {
        List<String> differences = new ArrayList<>();
        add(differences, "type", wanted.type(), exchange.type());
        add(differences, "durable", wanted.durable(), exchange.durable());
        add(differences, "auto_delete", wanted.autoDelete(), exchange.autoDelete());
        add(differences, "internal", wanted.internal(), exchange.internal());
        ArgumentDifference.between(wanted.arguments(), exchange.arguments())
                .forEach(one -> differences.add(one.describe()));
        return replacement(exchange, differences);
    }

    private static Optional<Map<String, @Nullable Object>> replacement(
            ExchangeRecord exchange, List<String> differences) {
        return problem("exchange", exchange.vhost(), exchange.name(), differences, true)
                .map(problem -> problem.next(
                        "An exchange cannot be changed in place: note its bindings, stop its publishers, delete it on its page, and restart the node."
                                + OR_EDIT,
                        new NextCommand("ctl list_bindings", exchange.vhost())));
    }

    private static Optional<Map<String, @Nullable Object>> compare(
            RingDocuments.Contents wanted, ExchangeRecord exchange) {
        if (!(exchange.router() instanceof ConsistentHashRouter router)) {
            return replacement(exchange, List.of("it has no ring, and has one in the file"));
        }
        RingState<RingMember> ring = router.state();
        List<String> differences = new ArrayList<>();
        add(differences, "its ring's algorithm", wanted.array().algorithm(), ring.algorithm());
        add(differences, "its ring's seed", wanted.seed(), ring.seed());
        return replacement(exchange, differences);
    }

    private static void add(List<String> differences, String property, Object wanted, Object current) {
        if (!wanted.equals(current)) {
            differences.add(ArgumentDifference.describe(property, wanted, current));
        }
    }

    private static String listed(List<String> differences) {
        return String.join("; ", differences.subList(0, Math.min(MAX_LISTED, differences.size())))
                + (differences.size() > MAX_LISTED ? "; and " + (differences.size() - MAX_LISTED) + " more" : "");
    }

    /** @param isWarning false if the object may have been changed on purpose, so that the file is merely out of date */
    static Optional<Problem> problem(
            String type, String vhost, String name, List<String> differences, boolean isWarning) {
        String cause = "It differs from load_definitions, and was kept: " + listed(differences) + ".";
        return differences.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        new Problem(type, vhost, name).is(ProblemKind.DEFINITION_DIFFERS, isWarning, null, cause));
    }
}

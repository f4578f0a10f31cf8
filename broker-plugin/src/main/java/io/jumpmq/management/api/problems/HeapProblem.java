package io.jumpmq.management.api.problems;

import io.jumpmq.broker.heap.Census;
import io.jumpmq.broker.heap.HeapGuard;
import io.jumpmq.broker.heap.HeapLevel;
import io.jumpmq.broker.heap.ObjectKind;
import io.jumpmq.management.api.status.Problem;
import io.jumpmq.management.api.status.ProblemKind;
import io.jumpmq.management.node.Node;
import io.jumpmq.text.Shell;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The problem of a node whose heap is filling up with queues, bindings or other objects. */
public final class HeapProblem {
    private final HeapGuard.Usage usage;

    /** Null if the reader may not see it. */
    private final Census.@Nullable Group largest;

    /** Null if it is small, or if the reader may not see both groups. */
    private final Census.@Nullable Group second;

    /** @param isVisible whether the reader may see a virtual host; the empty name stands for what is outside them */
    public HeapProblem(Node node, Predicate<String> isVisible) {
        this.usage = node.broker().heap().usage();
        Census.Group group = node.broker().heap().largestGroup();
        this.largest = group != null && isVisible.test(group.vhost()) ? group : null;
        Census.Group next = node.broker().heap().census().second();
        this.second = largest != null && next != null && isVisible.test(next.vhost()) ? next : null;
    }

    static Optional<Map<String, @Nullable Object>> of(Node node, Predicate<String> isVisible) {
        if (node.broker().heap().usage().level() == HeapLevel.NORMAL) {
            return Optional.empty();
        }
        HeapProblem heap = new HeapProblem(node, isVisible);
        return Optional.of(new Problem("node", null, node.name())
                .is(ProblemKind.MEMORY_ALARM, heap.isFull(), null, heap.cause())
                .next(heap.advice(), heap.command()));
    }

    private boolean isFull() {
        return usage.level().isAtLeast(HeapLevel.FULL);
    }

    private boolean isExhausted() {
        return usage.level() == HeapLevel.EXHAUSTED;
    }

    public String cause() {
        String taken = String.format(
                Locale.ROOT, "%,d MiB of the heap's %,d MiB", usage.neededBytes() >> 20, usage.heapBytes() >> 20);
        String state = isFull()
                ? "New objects are refused, because the existing ones take " + taken + "."
                : String.format(
                        Locale.ROOT,
                        "Objects take %s, and new ones will be refused at %,d MiB.",
                        taken,
                        HeapLevel.FULL.bytes(usage.heapBytes()) >> 20);
        long reservedMib = usage.failoverBytes() >> 20;
        if (reservedMib > 0) {
            state += String.format(
                    Locale.ROOT, " Their size includes %,d MiB that are reserved for a failover.", reservedMib);
        }
        if (isExhausted()) {
            state += " Only administrators can connect.";
        }
        if (largest != null) {
            state += " The largest group is " + describe(largest);
        }
        return second == null ? state : state + " The second largest is " + describe(second);
    }

    private static String describe(Census.Group group) {
        String user = isOfConnections(group.kind())
                ? " of user '" + group.user() + "'"
                : ". User '" + group.user() + "' has created most of the recent ones, such as "
                        + (group.kind() == ObjectKind.BINDING ? "one to '" : "'") + group.example() + "'";
        return String.format(
                Locale.ROOT,
                "%,d %s%s%s.",
                group.count(),
                group.count() == 1 ? group.kind().singular() : group.kind().plural(),
                group.vhost().isEmpty() ? "" : " in vhost '" + group.vhost() + "'",
                group.user().isEmpty() ? "" : user);
    }

    private static boolean isOfConnections(ObjectKind kind) {
        return switch (kind) {
            case CONNECTION, CHANNEL, CONSUMER, LINK -> true;
            default -> false;
        };
    }

    public String advice() {
        String first = "Delete unused queues and bindings.";
        if (largest != null) {
            first = "Stop the application that leaks " + largest.kind().plural()
                    + switch (largest.kind()) {
                        case CONNECTION, CHANNEL, CONSUMER, LINK -> ".";
                        case QUEUE ->
                            ", and delete the unused ones. A policy with 'expires' deletes many at once"
                                    + (isExhausted() ? ", but add one only after a restart with a larger heap." : ".");
                        case BINDING -> ", and unbind the unused ones, or delete their queue.";
                        default -> ", and delete the unused ones.";
                    };
        }
        if (second != null) {
            first += " If it is the second group that grows, look for the leak there instead.";
        }
        return first + " If all are needed, restart the node with a larger heap: JUMPMQ_JAVA_OPTS="
                + HeapGuard.heapOptionFor(usage.neededBytes()) + ".";
    }

    private String command() {
        if (largest == null) {
            return "jumpmq ctl list_queues name messages consumers";
        }
        String vhost = " --vhost=" + Shell.quote(largest.vhost());
        return "jumpmq ctl "
                + switch (largest.kind()) {
                    case QUEUE, BINDING -> "list_queues" + vhost + " name messages consumers";
                    case EXCHANGE -> "list_exchanges" + vhost + " name type";
                    case POLICY -> "list_policies" + vhost;
                    case SHOVEL -> "list_parameters" + vhost;
                    case VHOST -> "list_vhosts";
                    case USER -> "list_users";
                    case PARAMETER -> "list_global_parameters";
                    case CONNECTION, CHANNEL, CONSUMER, LINK -> "list_connections name user vhost channels";
                };
    }
}

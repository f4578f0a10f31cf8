package io.jumpmq.management.api.problems;

import io.jumpmq.broker.cluster.MemberState;
import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.status.Problem;
import io.jumpmq.management.api.status.ProblemKind;
import io.jumpmq.management.node.DiskForecast;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.node.NodeConditions;
import io.jumpmq.session.ConnectionLimit;
import io.jumpmq.text.Amounts;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The problems of whole nodes. */
final class NodeProblems {
    private static final String BEFORE_A_PURGE =
            " A shovel to another broker also empties a queue, and keeps its messages. A purge drops them.";

    static final String CLUSTER_STATUS = "jumpmq cluster status";
    private static final String LONGEST_QUEUES = "jumpmq ctl list_queues name messages message_bytes memory";
    private static final double MEBIBYTE = 1 << 20;

    private final Node node;

    NodeProblems(Node node) {
        this.node = node;
    }

    /** Those of this node that need no samples. */
    List<Map<String, @Nullable Object>> own(@Nullable Long outOfServiceMillis) {
        List<Map<String, @Nullable Object>> rows = new ArrayList<>();
        addOutOfService(rows, outOfServiceMillis);
        addConnectionLimit(rows);
        addFormerNode(rows);
        CertificateProblem.of(node).ifPresent(rows::add);
        return rows;
    }

    private void addOutOfService(List<Map<String, @Nullable Object>> rows, @Nullable Long ageMillis) {
        String whyNot = node.whyNotServing();
        if (!whyNot.isEmpty()) {
            boolean isDrained =
                    node.availability().isDrained() && !node.availability().hasFault();
            rows.add(new Problem("node", null, node.name())
                    .is(
                            ProblemKind.OUT_OF_SERVICE,
                            !isDrained,
                            ageMillis,
                            "The node serves no clients: " + whyNot + ".")
                    .next(isDrained ? "Revive it when the maintenance is over." : "Read its log.", CLUSTER_STATUS));
        }
    }

    private void addConnectionLimit(List<Map<String, @Nullable Object>> rows) {
        ConnectionLimit limit = node.connections().limit();
        if (limit.isRefusing()) {
            String raise =
                    limit.isSetByFiles() ? "the process's limit on open files, and restart the node" : "connection_max";
            rows.add(new Problem("node", null, node.name())
                    .is(
                            ProblemKind.CONNECTION_LIMIT,
                            null,
                            "The node refuses new connections: " + limit.describe() + ".")
                    .next(
                            "Stop the application that leaks connections. If all are needed, raise " + raise + ".",
                            "jumpmq ctl list_connections user vhost peer_host connected_at"));
        }
    }

    private void addFormerNode(List<Map<String, @Nullable Object>> rows) {
        String host = node.cluster().formerNodeHost();
        if (host != null) {
            rows.add(new Problem("node", null, node.name())
                    .is(
                            ProblemKind.FORMER_NODE,
                            null,
                            "It refuses a node at " + host + " of the cluster from which this one was recovered."
                                    + " That node may have messages that this cluster lacks.")
                    .next(
                            "Stop that node, run 'jumpmq store recover' on its data directory, start it without the"
                                    + " cluster options, and consume or shovel its messages.",
                            CLUSTER_STATUS));
        }
    }

    /** Empty also during the disk alarm, which has a row of its own. */
    Optional<Map<String, @Nullable Object>> lowDisk(NodeConditions conditions) {
        DiskForecast.Shortage disk = conditions.diskShortage();
        if (disk == null || node.broker().backpressure().alarms().contains(Congestion.DISK)) {
            return Optional.empty();
        }
        Long millisLeft = disk.millisLeft();
        String cause = String.format(
                Locale.ROOT,
                "The free disk space is %,.1f MiB, and publishers are blocked at %,.1f MiB.%s",
                disk.freeBytes() / MEBIBYTE,
                disk.limitBytes() / MEBIBYTE,
                millisLeft == null
                        ? ""
                        : " At the present rate, that happens within "
                                + Amounts.counted(1 + millisLeft / 60_000, "minute") + ".");
        return Optional.of(new Problem("node", null, node.name())
                .is(ProblemKind.DISK_LOW, conditions.diskShortageMillis(), cause)
                .next("Consume the longest queues, or free disk space." + BEFORE_A_PURGE, LONGEST_QUEUES));
    }

    Map<String, @Nullable Object> ofSilentNode(MemberState member, NodeConditions conditions) {
        Problem problem = new Problem("node", null, member.member().name());
        String alarms = member.alarms().isEmpty()
                ? ""
                : " It has last reported that " + String.join("; ", member.alarms()) + ".";
        String unknown = "so the problems of the queues that it leads are unknown.";
        if (!member.isReachable()) {
            String quorum = node.cluster().hasQuorum() ? "" : " There is no quorum, so all changes are refused.";
            String ifLost = node.cluster().hasQuorum()
                    ? "If it is lost for good, forget it."
                    : "If a majority is lost for good, stop the other nodes, and run 'jumpmq store recover' on the data"
                            + " directory of one.";
            long ageMillis = conditions.unreachableMillis(member.member().id());
            return problem.is(ProblemKind.NODE_ABSENT, ageMillis, "The node is unreachable." + alarms + quorum)
                    .next(
                            (alarms.isEmpty() ? "Start it," : "Read its log. If it has exited, start it,")
                                    + " or repair its network. " + ifLost,
                            CLUSTER_STATUS);
        }
        return problem.is(
                        ProblemKind.NODE_UNANSWERED,
                        !alarms.isEmpty(),
                        null,
                        "The node did not answer in time, " + unknown + alarms)
                .next("Try again. If it stays silent, check its load and its log.", CLUSTER_STATUS);
    }

    static Map<String, @Nullable Object> ofAlarm(Map<String, @Nullable Object> alarm) {
        boolean isMemory = "memory".equals(alarm.get("resource"));
        double value = Listing.number(alarm, "value") / MEBIBYTE;
        double limit = Listing.number(alarm, "limit") / MEBIBYTE;
        String cause = String.format(
                Locale.ROOT,
                "Publishers are blocked: %s %,.1f MiB, and the limit is %,.1f MiB.%s",
                isMemory ? "messages use" : "the free disk space is",
                value,
                limit,
                !isMemory && value >= limit ? " The store needs more than the limit for its next file." : "");
        Long ageMillis = alarm.get("milliseconds") instanceof Number age ? Long.valueOf(age.longValue()) : null;
        return new Problem("node", null, String.valueOf(alarm.get("node")))
                .is(
                        isMemory ? ProblemKind.MEMORY_ALARM : ProblemKind.DISK_ALARM,
                        ProblemKind.Severity.CRITICAL,
                        ageMillis,
                        cause)
                .next(
                        "Consume the longest queues, or "
                                + (isMemory ? "raise vm_memory_high_watermark." : "free disk space.") + BEFORE_A_PURGE,
                        LONGEST_QUEUES);
    }
}

package io.jumpmq.management.review;

import io.jumpmq.broker.flow.Congestion;
import io.jumpmq.broker.request.RefusedRequests;
import io.jumpmq.management.api.nodes.NodeResources;
import io.jumpmq.management.node.Node;
import io.jumpmq.text.Amounts;
import java.util.EnumSet;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Logs conditions that the broker's core only counts or flags: memory and disk alarms, dropped messages, and refused requests of workers. */
final class AlarmLog {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.alarm");

    private static final Logger SERVER = LoggerFactory.getLogger("jumpmq.server");
    private static final Logger DROPS = LoggerFactory.getLogger("jumpmq.drops");

    private final Node node;
    private final DropLog drops;

    /** The alarms whose start has been logged, but not their end. */
    private final Set<Congestion> told = EnumSet.noneOf(Congestion.class);

    AlarmLog(Node node) {
        this.node = node;
        this.drops = new DropLog(
                node.broker().counters().drops(),
                (level, line) -> DROPS.atLevel(level).log(line));
    }

    /** Logs what has changed since the last poll. */
    synchronized void poll() {
        drops.report(node.clock().nowMillis());
        node.broker().refusedRequests().takeUnlogged(node.clock().nowMillis()).forEach(AlarmLog::tell);
        Set<Congestion> alarms = node.broker().backpressure().alarms();
        tell(alarms, Congestion.MEMORY, "used by messages", "vm_memory_high_watermark");
        tell(alarms, Congestion.DISK, "free in " + node.dataDirectory(), "disk_free_limit");
    }

    private static void tell(RefusedRequests.Refusals refusals) {
        RefusedRequests.Kind kind = refusals.kind();
        SERVER.atLevel(kind.isMistake() ? Level.WARN : Level.INFO)
                .log(
                        "Refused {} to amq.delivery from user '{}' in vhost '{}', the last on connection {}: {}. {}",
                        refusals.count() == 1 ? "a request" : refusals.count() + " requests",
                        kind.requester().user(),
                        kind.requester().vhost(),
                        refusals.connection(),
                        kind.result().cause(),
                        kind.result().remedy());
    }

    /** Logs an alarm if it has started or ended since the last poll. */
    private void tell(Set<Congestion> alarms, Congestion alarm, String what, String setting) {
        boolean begins = alarms.contains(alarm);
        if (begins ? !told.add(alarm) : !told.remove(alarm)) {
            return;
        }
        String resource = NodeResources.resource(alarm);
        String figures = Amounts.mebibytes(NodeResources.value(node, alarm)) + " " + what + ", limit "
                + Amounts.mebibytes(NodeResources.limit(node, alarm)) + " (" + setting + ")";
        if (begins) {
            LOG.warn("{} resource limit alarm set; publishers are blocked until it clears: {}", resource, figures);
        } else {
            LOG.info("{} resource limit alarm cleared: {}", resource, figures);
        }
    }

    /** Logs the drops that the rate limit has held back. */
    synchronized void flush() {
        drops.flush();
    }
}

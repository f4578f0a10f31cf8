package io.jumpmq.cluster.queue;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the queues that this node has taken over. A failover or maintenance mode moves thousands, in one batch or in
 * many, so all that come from the same node in close succession share one log message. It runs on the catalog's loop.
 */
final class TakeOverLog {

    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.replication");

    /**
     * The log message is written after this time without a further change, and at the latest after {@link
     * #MAX_DELAY_MILLIS}.
     */
    private static final long QUIET_MILLIS = 1_000;

    private static final long MAX_DELAY_MILLIS = 30_000;
    private static final int MAX_NAMES = 3;

    private record Direction(String from, String to) {}

    private static final class Line {
        final List<String> first = new ArrayList<>();
        int queues;
    }

    private final Loop loop;
    private final Map<Direction, Line> pending = new LinkedHashMap<>();
    private long firstMillis;
    private long lastMillis;

    TakeOverLog(Loop loop) {
        this.loop = loop;
    }

    /** Notes a change of leader between the nodes with these names. */
    void add(QueueRecord queue, String from, String to) {
        LOG.debug("Took over {} from node '{}'", queue, from);
        lastMillis = loop.nowMillis();
        if (pending.isEmpty()) {
            firstMillis = lastMillis;
            loop.schedule(this::writeIfQuiet, QUIET_MILLIS);
        }
        Line line = pending.computeIfAbsent(new Direction(from, to), unused -> new Line());
        if (++line.queues <= MAX_NAMES) {
            line.first.add(queue.toString());
        }
    }

    private void writeIfQuiet() {
        long waitMillis = Math.min(lastMillis + QUIET_MILLIS, firstMillis + MAX_DELAY_MILLIS) - loop.nowMillis();
        if (waitMillis > 0) {
            loop.schedule(this::writeIfQuiet, waitMillis);
        } else {
            pending.forEach(TakeOverLog::write);
            pending.clear();
        }
    }

    private static void write(Direction direction, Line line) {
        String names = String.join(", ", line.first);
        if (line.queues == 1) {
            LOG.info("The leader of {} changed from node '{}' to node '{}'", names, direction.from, direction.to);
        } else {
            LOG.info(
                    "The leaders of {} queues changed from node '{}' to node '{}': {}{}",
                    line.queues,
                    direction.from,
                    direction.to,
                    names,
                    line.queues > MAX_NAMES ? " and " + (line.queues - MAX_NAMES) + " more" : "");
        }
    }
}

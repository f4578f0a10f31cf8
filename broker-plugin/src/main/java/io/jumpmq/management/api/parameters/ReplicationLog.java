package io.jumpmq.management.api.parameters;

import io.jumpmq.broker.BrokerListener;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.node.Node;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs a warning when a new queue or policy asks for replicas that it will not get, for example through classic queue
 * mirroring.
 */
public final class ReplicationLog implements BrokerListener {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.replication");
    private static final int MAX_QUEUES_A_MINUTE = 10;

    private final Node node;
    private long minuteEndNanos = System.nanoTime();
    private int logged;

    /** Creates the log for the queues that this node leads. */
    public ReplicationLog(Node node) {
        this.node = node;
    }

    /**
     * Logs the warning for a policy that an API request has just set, if it needs one. Ignores other commands.
     * Thread-safe.
     */
    static void carriedOut(Call call, Command command) {
        if (command instanceof Command.SetPolicy set) {
            MissingReplicas.of(set.policy(), call.cluster().members().size())
                    .ifPresent(warning -> LOG.warn(
                            "policy '{}' in vhost '{}': {}", set.policy().name(), set.vhost(), warning));
        }
    }

    @Override
    public void queueDeclared(QueueRecord queue) {
        if (queue.leaderNode().node().equals(node.cluster().self())) {
            int nodes = Math.max(1, node.broker().catalog().cluster().size());
            MissingReplicas.of(queue.arguments(), nodes).ifPresent(warning -> log(queue, warning));
        }
    }

    private void log(QueueRecord queue, String warning) {
        long now = System.nanoTime();
        if (now - minuteEndNanos >= 0) {
            minuteEndNanos = now + TimeUnit.MINUTES.toNanos(1);
            logged = 0;
        }
        if (logged < MAX_QUEUES_A_MINUTE) {
            boolean last = ++logged == MAX_QUEUES_A_MINUTE;
            LOG.warn(
                    "{}: {}{}", queue, warning, last ? " (further such queues are not logged for up to a minute)" : "");
        }
    }
}

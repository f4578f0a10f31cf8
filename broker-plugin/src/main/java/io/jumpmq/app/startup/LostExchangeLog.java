package io.jumpmq.app.startup;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.text.Amounts;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the transient exchanges that a single node's restart has deleted together with their queues. */
public final class LostExchangeLog {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");
    private static final int MAX_NAMED = 20;

    private LostExchangeLog() {}

    /** Writes a line for each of the first exchanges, and one that counts the others. */
    public static void log(List<Command.DeleteExchange> deletions) {
        deletions.stream()
                .limit(MAX_NAMED)
                .forEach(deletion -> LOG.info(
                        "The restart deleted the exchange '{}' in vhost '{}' with its bindings and any weights, because neither"
                                + " the exchange nor its queues were durable. To keep the exchange, declare it or its queues durable",
                        deletion.name(),
                        deletion.vhost()));
        if (deletions.size() > MAX_NAMED) {
            LOG.info(
                    "The restart deleted {} for the same reason",
                    Amounts.counted(deletions.size() - MAX_NAMED, "more exchange"));
        }
    }
}

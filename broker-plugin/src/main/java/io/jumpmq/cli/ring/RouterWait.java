package io.jumpmq.cli.ring;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.Format;
import io.jumpmq.cli.common.Polling;
import io.jumpmq.cli.common.UsageException;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options with which a command waits until all routers have applied its catalog change. */
final class RouterWait {
    private static final Pattern PERCENT = Pattern.compile("(100|[1-9]?[0-9](\\.[0-9]{1,3})?)%");
    private static final long POLL_MILLIS = 100;

    @Option(
            names = "--await-routers",
            paramLabel = "all|N%",
            description =
                    "Wait until all routers, or this percentage of them, have received the change, and list the routers that have not."
                            + " On a timeout, the command exits with 1, but the change stays in effect.")
    private @Nullable String share;

    @Option(
            names = "--await-timeout",
            paramLabel = "SECONDS",
            description = "How long to wait for routers. Default: 10.")
    private double timeoutSeconds = 10;

    /** Refuses bad options, before anything is changed. */
    void check(boolean isLive) {
        if (share == null) {
            return;
        } else if (!isLive) {
            throw new UsageException("--await-routers needs an exchange of a running broker; omit it with --file");
        } else if (!share.equals("all") && !PERCENT.matcher(share).matches()) {
            throw new UsageException("--await-routers must be 'all' or a percentage such as 90%, not '" + share + "'");
        } else if (!(timeoutSeconds >= 0)) {
            throw new UsageException("--await-timeout must not be negative");
        }
    }

    /**
     * Waits until the routers have every change that the queried node has applied so far, and returns the exit code.
     */
    int await(LiveRing ring, Console console, Format format) throws InterruptedException {
        if (share == null) {
            return ExitCodes.OK;
        }
        BigDecimal percent = new BigDecimal(share.equals("all") ? "100" : share.replace("%", ""));
        long epoch = ring.state().epoch();
        Polling polling = new Polling(POLL_MILLIS, timeoutSeconds);
        JsonNode routers = ring.routers();
        long index = newestIndex(routers);
        while (!isEnough(routers, index, percent) && !polling.hasTimedOut()) {
            polling.pause();
            routers = ring.routers();
        }
        List<String> lacking = lacking(routers, index);
        String summary = (routers.size() - lacking.size()) + " of " + routers.size() + " routers have epoch " + epoch
                + (lacking.isEmpty() ? "" : "; it is missing on " + String.join(", ", lacking));
        if (!isEnough(routers, index, percent)) {
            console.complain("timed out: " + summary + ". The change is in effect; see 'jumpmq router list'");
            return ExitCodes.NO;
        } else if (format == Format.text) {
            console.print(summary + ".\n");
        } else if (!lacking.isEmpty()) {
            console.complain(summary);
        }
        return ExitCodes.OK;
    }

    /**
     * How far the queried node has applied the catalog's log. The API reports that only indirectly, as each router's
     * applied index plus its lag behind the node. The lowest sum is used, because the sum is too high for a router that
     * is ahead of the node.
     */
    private static long newestIndex(JsonNode routers) {
        long index = Long.MAX_VALUE;
        for (JsonNode router : routers) {
            index = Math.min(
                    index,
                    router.path("applied_index").asLong() + router.path("lag").asLong());
        }
        return index;
    }

    private static List<String> lacking(JsonNode routers, long index) {
        List<String> names = new ArrayList<>();
        for (JsonNode router : routers) {
            if (router.path("applied_index").asLong() < index) {
                names.add(router.path("name").asText() + " ("
                        + router.path("state").asText() + ")");
            }
        }
        return names;
    }

    private static boolean isEnough(JsonNode routers, long index, BigDecimal percent) {
        int having = routers.size() - lacking(routers, index).size();
        return BigDecimal.valueOf(100L * having).compareTo(percent.multiply(BigDecimal.valueOf(routers.size()))) >= 0;
    }
}

package io.jumpmq.cli.ring;

import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.common.Format;
import io.jumpmq.cli.http.ManagementException;
import io.jumpmq.ring.RingPlan;
import io.jumpmq.ring.RingState;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code jumpmq ring drain}: takes a queue off a ring, and waits until it is empty. */
@Command(
        name = "drain",
        description = {
            "Removes a queue from the ring and waits until it is empty.",
            "Exits with 1 on a timeout; the queue then stays off the ring."
        },
        mixinStandardHelpOptions = true)
final class RingDrainCommand implements Callable<Integer> {
    private static final long POLL_MILLIS = 500;

    private final Console console;

    @Parameters(index = "0", paramLabel = "EXCHANGE", description = "An exchange of a running broker.")
    private @Nullable String exchange;

    @Parameters(index = "1", paramLabel = "QUEUE", description = "The name of the queue.")
    private @Nullable String queue;

    @Option(names = "--delete", description = "Delete the queue when it is empty.")
    private boolean delete;

    @Option(names = "--timeout", paramLabel = "SECONDS", description = "How long to wait. Default: no limit.")
    private @Nullable Long timeout;

    @Mixin
    private final MoveConsent consent = new MoveConsent();

    @Mixin
    private final BrokerOptions broker = new BrokerOptions();

    RingDrainCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws InterruptedException {
        String name = RingArguments.given(queue);
        LiveRing ring = broker.ring(RingArguments.given(exchange));
        RingState<String> before = ring.state();
        if (before.weights().containsKey(name)) {
            RingPlan<String> plan = RingPlan.of(before, Map.of(name, 0));
            RingHealth health = ring.health();
            MovedTraffic traffic = health.forecast(plan.change());
            console.print(RingReport.plan(ring.title(), plan, traffic, Format.text));
            health.warnOf(plan.change(), console);
            if (!consent.given(console, plan.change().movement().total(), traffic)) {
                return ExitCodes.NO;
            }
            ring.set(Map.of(name, 0), before.epoch(), traffic.movesPausedKeys());
            console.print("Done: " + name + " is off the ring. Waiting for consumers to empty it.\n");
        }
        console.flush(); // It may take long, and be broken off.
        long deadline = timeout == null ? Long.MAX_VALUE : System.nanoTime() + TimeUnit.SECONDS.toNanos(timeout);
        long left = ring.messages(name);
        while (left > 0 || !gone(ring, name)) {
            if (timeout != null && System.nanoTime() - deadline > 0) {
                console.showProgress("");
                console.complain(
                        name + " still has " + left + " messages; it is off the ring and receives no new ones");
                return ExitCodes.NO;
            }
            console.showProgress(String.format(Locale.ROOT, "%,d messages left", left));
            Thread.sleep(POLL_MILLIS);
            left = ring.messages(name);
        }
        console.showProgress("");
        console.print(name + " is empty" + (delete ? " and was deleted" : "") + "\n");
        return ExitCodes.OK;
    }

    /** Deletes it if that is wanted; somebody may have published to it by another way in between. */
    private boolean gone(LiveRing ring, String name) {
        if (!delete) {
            return true;
        }
        try {
            ring.deleteIfEmpty(name);
            return true;
        } catch (ManagementException e) {
            if (ring.messages(name) > 0) {
                return false;
            }
            throw e;
        }
    }
}

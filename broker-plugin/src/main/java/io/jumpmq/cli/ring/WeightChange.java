package io.jumpmq.cli.ring;

import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.RefusedException;
import io.jumpmq.cli.common.UsageException;
import io.jumpmq.management.api.rings.MinimalChange;
import io.jumpmq.management.api.rings.MinimalReport;
import io.jumpmq.ring.RingPlan;
import io.jumpmq.ring.RingState;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The weights that a command sets, and their plan. With {@code --minimal}, they differ from those that the user named. */
final class WeightChange {
    private final Map<String, Integer> weights;
    private final RingPlan<String> plan;
    private final @Nullable MinimalReport<String> report;
    private final boolean isRepeated;

    private WeightChange(
            Map<String, Integer> weights,
            RingPlan<String> plan,
            @Nullable MinimalReport<String> report,
            boolean isRepeated) {
        this.weights = weights;
        this.plan = plan;
        this.report = report;
        this.isRepeated = isRepeated;
    }

    /**
     * What the user has asked for.
     *
     * @param pins whether the resulting weights will be pinned
     */
    record Request(Map<String, Integer> named, boolean isMinimal, boolean pins) {
        WeightChange ofFile(RingState<String> ring, Console console) {
            if (!isMinimal) {
                return unscaled(ring, console);
            }
            MinimalReport<String> report = scale(ring);
            misfit(report).ifPresent(reason -> {
                throw new UsageException(reason);
            });
            return scaled(ring, report, false, console);
        }

        WeightChange ofRing(LiveRing live, RingState<String> ring, Console console) {
            if (!isMinimal) {
                return unscaled(ring, console);
            }
            MinimalReport<String> report = scale(ring);
            // The first run of this command has scaled the weights that it does not name. Scaling against those again
            // would move more keys with each run.
            Optional<MinimalReport<String>> made = report.change().isRelative()
                    ? live.beforeLastChange(ring.epoch())
                            .map(this::scale)
                            .filter(earlier -> earlier.change().leadsTo(ring))
                    : Optional.empty();
            if (made.isPresent()) {
                return scaled(ring, made.get(), true, console);
            }
            misfit(report).ifPresent(reason -> {
                throw new RefusedException(reason);
            });
            return scaled(ring, report, false, console);
        }

        private MinimalReport<String> scale(RingState<String> ring) {
            return new MinimalReport<>(
                    new MinimalChange<>(ring, named),
                    new MinimalReport.Names<>(RingFile::shown, name -> !RingFile.isExchange(name)));
        }

        private static Optional<String> misfit(MinimalReport<String> report) {
            return report.misfit(buckets -> {}).map(RingReport::printable);
        }

        private WeightChange unscaled(RingState<String> ring, Console console) {
            return new WeightChange(named, RingArguments.plan(ring, named, console), null, false);
        }

        /** Leaves out the destinations that the change does not concern, so that it needs no permission for them. */
        private WeightChange scaled(
                RingState<String> ring, MinimalReport<String> report, boolean isRepeated, Console console) {
            Map<String, Integer> weights = new LinkedHashMap<>(report.change().weights());
            weights.keySet()
                    .removeIf(name -> !pins
                            && !named.containsKey(name)
                            && !report.change().changes(name));
            return new WeightChange(weights, RingArguments.plan(ring, weights, console), report, isRepeated);
        }
    }

    Map<String, Integer> weights() {
        return weights;
    }

    RingPlan<String> plan() {
        return plan;
    }

    /**
     * Adds the description of the scaling to the change's forecast, if there is one.
     *
     * @param pins the ring's pins after the change
     */
    MovedTraffic complete(MovedTraffic forecast, Map<String, Integer> pins) {
        if (report == null) {
            return forecast;
        }
        return forecast.with(new ScalingReport(
                report.document(pins::containsKey, RingFile::plain),
                report.change().isRelative(),
                isRepeated));
    }
}

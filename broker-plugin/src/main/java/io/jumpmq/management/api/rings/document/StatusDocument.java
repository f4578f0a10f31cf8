package io.jumpmq.management.api.rings.document;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A ring's status in the whole cluster: the document of {@code /uniformity}.
 *
 * @param downShare the share of all keys whose destination is down
 * @param routed the messages since the ring got its epoch, as is {@code unroutable}
 * @param uncountedNodes the nodes and routers that do not report the messages that reach no queue behind an exchange
 * @param indirectQueues the queues behind the ring's exchanges
 * @param problems the ring's rows of the list of problems
 * @param workers empty if no queue has a single active consumer
 * @param loadDefinitionsQueues the queues that a node's start would bind to the ring
 * @param ignoredSettings empty if there are none
 */
public record StatusDocument(
        long epoch,
        int bucketCount,
        double downShare,
        long routed,
        long unroutable,
        List<String> uncountedNodes,
        long sampledKeys,
        @JsonUnwrapped Uniformity uniformity,
        @Nullable Load load,
        List<Destination> destinations,
        @JsonUnwrapped KeyTraffic keys,
        @JsonUnwrapped RingOrder order,
        @JsonUnwrapped HeldKeys held,
        List<AbandonedQueue> abandoned,
        List<String> indirectQueues,
        @JsonUnwrapped RingCondition condition,
        List<Map<String, @Nullable Object>> problems,
        int problemsOmitted,
        List<Pin> pins,
        Optional<RingWorkers> workers,
        List<String> loadDefinitionsQueues,
        List<Warning> warnings,
        Optional<List<Ignored>> ignoredSettings) {
    /** The chi-squared test of the sampled keys. The statistics are null if there are too few keys. */
    public record Uniformity(
            @Nullable Double chiSquared,
            @Nullable Integer degreesOfFreedom,
            @Nullable Double pValue,
            @Nullable Double cramersV,
            @Nullable Double maxToMean,
            double alpha,
            String verdict) {}

    /**
     * A destination with its expected and observed shares. An observed share is null while the ring has counted nothing.
     *
     * @param deadEnd whether a recent message would still reach no queue behind this exchange
     */
    public record Destination(
            // Jackson needs a name that none of the unwrapped fields has. This one is never written.
            @JsonUnwrapped @JsonProperty("destination_state")
            DestinationState state,

            int weight,
            double share,
            long routed,
            @Nullable Double routedShare,
            long unroutable,
            boolean deadEnd,
            long sampledKeys,
            @Nullable Double sampledShare,
            @Nullable WorstProblem worstProblem) {
        public DestinationName name() {
            return state.name();
        }
    }

    /** A setting that has no effect on this exchange. Its {@code policy} is null if it is an argument. */
    public record Ignored(String key, @Nullable String policy, String reason) {}

    public boolean hasWarning(String kind) {
        return warnings.stream().anyMatch(warning -> warning.kind().equals(kind));
    }
}

package io.jumpmq.management.api.problems;

import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpMemory;
import io.jumpmq.management.node.Node;
import io.jumpmq.security.Principal;
import io.jumpmq.security.Token;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/** Fetches the list of problems for the {@link ProblemHistory}, also while no user asks for it. Thread-safe. */
public final class ProblemRecorder {
    /** It sees all problems and may read no queue, so the history names no key and no tenant. */
    private static final Principal OBSERVER = new Token("(history)", Set.of("monitoring"), List.of(), Long.MAX_VALUE);

    private final Node node;
    private final ProblemHistory history;
    private final HttpMemory memory;
    private final Function<Call, ProblemList> lister;
    private final SamplePace pace;

    ProblemRecorder(Node node, ProblemHistory history, HttpMemory memory, Function<Call, ProblemList> lister) {
        this.node = node;
        this.history = history;
        this.memory = memory;
        this.lister = lister;
        this.pace = new SamplePace(
                () -> node.clock().nowMillis(),
                () -> ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime());
    }

    /** Call it every few seconds. It can wait for other nodes. */
    public void sampleIfDue() {
        pace.runIfDue(this::sample);
    }

    /** Makes sure that the history has a problem that a monitor has seen, and its end. */
    void follow(ProblemList seen) {
        if (seen.omitted() == 0 && !history.knows(seen.rows())) {
            sample();
        }
    }

    /** Returns whether all nodes have answered. A router takes no samples, because it shows the nodes' history. */
    private boolean sample() {
        Cluster cluster = node.cluster();
        if (cluster.members().stream().noneMatch(state -> state.member().id().equals(cluster.self()))) {
            return true;
        }
        try (HttpMemory.Reservation reservation = memory.reservation(OBSERVER)) {
            ProblemList list = lister.apply(new Call(
                    node.broker(), cluster, OBSERVER, Map.of(), Map.of(), name -> null, new byte[0], reservation));
            history.record(list, node.clock().wallMillis());
            return list.unanswered().isEmpty();
        }
    }
}

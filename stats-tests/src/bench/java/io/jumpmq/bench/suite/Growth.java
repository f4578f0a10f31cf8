package io.jumpmq.bench.suite;

import static io.jumpmq.bench.report.Figure.CPU;
import static io.jumpmq.bench.suite.Client.BATCHING;
import static io.jumpmq.bench.suite.Client.PERF_TEST;
import static io.jumpmq.bench.suite.Workload.steady;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;

/** Measures how JumpMQ's CPU per message changes when the queues, the connections or the backlog grow tenfold. */
final class Growth {
    static final String SMALL = "1×";
    static final String LARGE = "10×";

    private static final String LOAD = "-x 2 -s 1024 -f persistent -c 1000 -q 500";

    /**
     * One quantity that is scaled, such as the number of queues: its unit, its base size, and the workload for a given
     * size.
     */
    private record Dimension(String unit, int base, IntFunction<Workload> workload) {
        Workload.Titled times(int factor) {
            return new Workload.Titled(String.format("%,d %s", base, unit), workload.apply(base * factor));
        }
    }

    private Growth() {}

    static void measure(Recorder recorder) throws IOException, InterruptedException {
        int backlog = 15_000 * Settings.seconds();
        List<Dimension> dimensions = List.of(
                new Dimension("queues on a ring", 48, Growth::queues),
                new Dimension("connections, batched", 48, Growth::connections),
                new Dimension("messages of backlog, batched", backlog, Growth::backlog));
        Workload warmUp = broker -> {
            backlog(2 * backlog).run(broker);
            return Workload.first(PERF_TEST, 4, LOAD + " -y 4").run(broker);
        };
        try (Contestant jumpMq = new Contestant(JumpMq.current(), Broker.Layout.SINGLE, warmUp)) {
            for (Dimension dimension : dimensions) {
                for (Round round : Round.all(recorder)) {
                    for (int factor : round.inTurn(List.of(1, 10))) {
                        jumpMq.measure(round, factor == 1 ? SMALL : LARGE, dimension.times(factor));
                    }
                }
            }
        }
    }

    /** A workload with this many queues, each with a consumer, always on four connections. */
    private static Workload queues(int count) {
        return steady(PERF_TEST, count, LOAD + " -r 5000 -y 4 -Y " + count / 4, 1, CPU);
    }

    /** A workload with this many connections, each with a consumer, always on 48 queues. */
    private static Workload connections(int count) {
        return steady(BATCHING, 48, LOAD + " -r 5000 -y " + count, 1, CPU);
    }

    private static Workload backlog(int messages) {
        return broker -> Map.of(CPU, new Backlog(BATCHING, messages).run(broker).get(CPU));
    }
}

package io.jumpmq.bench.suite;

import io.jumpmq.bench.report.Figure;
import io.jumpmq.bench.suite.Workload.Titled;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * Compares workers that subscribe to all queues of a ring with workers whose priorities were tuned by hand. Both
 * brokers run the same application, and only JumpMQ gets a policy, which spreads the active consumers.
 */
final class SpreadJob {
    private static final String POLICY_PATH = "/api/policies/%2F/spread";
    private static final String POLICY = """
            {"pattern": "^job$", "apply-to": "exchanges", "definition": {"spread-consumers": true}}""";

    private SpreadJob() {}

    static void measure(Recorder recorder) throws IOException, InterruptedException {
        Contestant.compare(
                Settings.products(),
                Broker.Layout.CLUSTER,
                WholeJob.warmUp(broker -> new Design.Ring()),
                List.of(
                        new Titled("Hand-tuned priorities", SpreadJob::handTuned),
                        allQueues(Situation.BUSY_WORKERS),
                        allQueues(Situation.COLD_START),
                        allQueues(Situation.DEPLOYMENT),
                        withoutPrefetchLimit(Situation.BUSY_WORKERS),
                        withoutPrefetchLimit(Situation.COLD_START),
                        withoutPrefetchLimit(Situation.DEPLOYMENT)),
                recorder);
    }

    private static Map<Figure, Double> handTuned(Broker broker) throws Exception {
        return WholeJob.run(broker, new Design.Ring(), Situation.BUSY_WORKERS, Settings.seconds());
    }

    private static Titled allQueues(Situation situation) {
        return new Titled(situation.title, broker -> withPolicy(broker, situation, situation.prefetch()));
    }

    /** That is the default of the Java client, pika and amqplib. */
    private static Titled withoutPrefetchLimit(Situation situation) {
        return new Titled(situation.title + ", default prefetch", broker -> withPolicy(broker, situation, 0));
    }

    private static Map<Figure, Double> withPolicy(Broker broker, Situation situation, int prefetch) throws Exception {
        boolean hasPolicy = broker.product instanceof JumpMq;
        if (hasPolicy) {
            broker.node(1).send("PUT", POLICY_PATH, POLICY);
        }
        Map<Figure, Double> figures =
                WholeJob.run(broker, new Design.AllQueues(prefetch), situation, Settings.seconds());
        if (hasPolicy) {
            broker.node(1).send("DELETE", POLICY_PATH, "");
        }
        return figures;
    }
}

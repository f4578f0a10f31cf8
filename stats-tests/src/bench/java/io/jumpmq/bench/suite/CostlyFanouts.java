package io.jumpmq.bench.suite;

import static io.jumpmq.bench.suite.CostlyRequests.titled;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.MessageProperties;
import io.jumpmq.bench.report.Figure;
import io.jumpmq.bench.suite.Workload.Titled;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/** The cases of {@link CostlyRequests} in which a large message goes to several queues. */
final class CostlyFanouts {

    /** The client waits for the broker after this many queues, so that no single wait exceeds its timeout. */
    private static final int QUEUES_PER_WAIT = 500;

    /** The time for earlier writes to end before the count begins, and for late ones before it ends. */
    private static final long SETTLING_SECONDS = 2;

    private CostlyFanouts() {}

    static List<Titled> cases() {
        int queues = Settings.backlog() / 10;
        return List.of(
                CostlyRequests.inEmptyVhost("200 messages of 100 kB to 10 queues", CostlyFanouts::writes),
                titled(String.format("One message of 120 kB to %,d queues", queues), (broker, channel) -> {
                    bindQueues(channel, queues);
                    return () -> publish(channel, 1, 120_000);
                }));
    }

    /** Declares durable queues, and binds them to {@code amq.fanout}. */
    static void bindQueues(Channel channel, int count) throws IOException {
        for (int i = 1; i <= count; i++) {
            channel.queueDeclareNoWait("q" + i, true, false, false, Map.of());
            channel.queueBindNoWait("q" + i, "amq.fanout", "", Map.of());
            if (i % QUEUES_PER_WAIT == 0 || i == count) {
                channel.queueDeclarePassive("q" + i);
            }
        }
    }

    private static Map<Figure, Double> writes(Broker broker, Channel channel) throws Exception {
        bindQueues(channel, 10);
        TimeUnit.SECONDS.sleep(SETTLING_SECONDS);
        long before = broker.node(1).writtenBytes();
        publish(channel, 200, 100_000);
        TimeUnit.SECONDS.sleep(SETTLING_SECONDS);
        return Map.of(Figure.WRITTEN, (broker.node(1).writtenBytes() - before) / 1e6);
    }

    /** Publishes persistent messages whose bodies cannot be compressed, and waits for their confirms. */
    private static void publish(Channel channel, int count, int bodyBytes) throws IOException, InterruptedException {
        SplittableRandom random = new SplittableRandom(1);
        channel.confirmSelect();
        for (int i = 0; i < count; i++) {
            byte[] body = new byte[bodyBytes];
            random.nextBytes(body);
            channel.basicPublish("amq.fanout", "", MessageProperties.MINIMAL_PERSISTENT_BASIC, body);
        }
        channel.waitForConfirmsOrDie();
    }
}

package io.jumpmq.bench.suite;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.jumpmq.bench.report.Figure;
import java.util.Map;

/** Declares durable queues one after the other, and then deletes them. */
record Declarations(int count) implements Workload {
    @Override
    public Map<Figure, Double> run(Broker broker) throws Exception {
        try (Connection connection = broker.node(1).connect()) {
            Channel channel = connection.createChannel();
            Stopwatch declaring = new Stopwatch(broker);
            for (int i = 0; i < count; i++) {
                channel.queueDeclare("declared-" + i, true, false, false, Map.of());
            }
            double rate = declaring.perSecond(count);
            double cpu = declaring.cpuMicrosEach(count);

            Stopwatch deleting = new Stopwatch(broker);
            for (int i = 0; i < count; i++) {
                channel.queueDelete("declared-" + i);
            }
            return Map.of(Figure.CPU, cpu, Figure.RATE, rate, Figure.DELETIONS, deleting.perSecond(count));
        }
    }
}

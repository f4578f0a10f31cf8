package io.jumpmq.bench.suite;

import static io.jumpmq.bench.suite.CostlyRequests.publish;
import static io.jumpmq.bench.suite.CostlyRequests.titled;

import com.rabbitmq.client.Channel;
import io.jumpmq.bench.suite.CostlyRequests.Request;
import io.jumpmq.bench.suite.Workload.Titled;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** The cases of {@link CostlyRequests} in which single messages take much work. */
final class CostlyRouting {

    private CostlyRouting() {}

    static List<Titled> cases() {
        return List.of(
                titled("2,000 topic patterns of wildcards, 128 words", (broker, channel) -> topics(channel)),
                titled("2,000 headers bindings, 2,000 headers", (broker, channel) -> headers(channel)),
                titled("A cycle of 1,000 exchanges and alternates", (broker, channel) -> cycle(channel)),
                titled("10,000 keys in CC", (broker, channel) -> copies(channel)),
                titled("A fanout to 1,000 queues", (broker, channel) -> fanout(channel)),
                titled("1,000 deaths in x-death, nested tables", (broker, channel) -> deaths(channel)));
    }

    /** Each pattern spells its number in the words {@code a} and {@code *}, so that the key matches all of them. */
    private static Request topics(Channel channel) throws IOException {
        channel.queueDeclare("q", true, false, false, Map.of());
        for (int i = 0; i < 2_000; i++) {
            String words = Integer.toBinaryString(2_048 + i).replace("0", ".a").replace("1", ".*");
            channel.queueBindNoWait("q", "amq.topic", "#" + words, Map.of());
        }
        channel.queueDeclarePassive("q");
        return () -> {
            for (int i = 0; i < 20; i++) {
                channel.basicPublish("amq.topic", "a.".repeat(127) + (char) ('b' + i), null, new byte[16]);
            }
            publish(channel, "", "q", Map.of(), 1);
        };
    }

    private static Request headers(Channel channel) throws IOException {
        channel.queueDeclare("q", true, false, false, Map.of());
        Map<String, Object> headers = new HashMap<>();
        for (int i = 0; i < 2_000; i++) {
            channel.queueBindNoWait("q", "amq.headers", "", Map.of("x-match", "any", "h" + i, -1, "list", List.of(i)));
            headers.put("h" + i, i);
        }
        headers.put("list", IntStream.range(0, 10_000).boxed().toList());
        channel.queueDeclarePassive("q");
        return () -> publish(channel, "amq.headers", "", headers, 50);
    }

    private static Request cycle(Channel channel) throws IOException {
        int count = 1_000;
        for (int i = 0; i < count; i++) {
            Map<String, Object> alternate = Map.of("alternate-exchange", "e" + (i + 1) % count);
            channel.exchangeDeclareNoWait("e" + i, "direct", true, false, false, alternate);
        }
        for (int i = 0; i < count; i += 2) {
            channel.exchangeBind("e" + (i + 1), "e" + i, "k");
        }
        return () -> publish(channel, "e0", "k", Map.of(), 1_000);
    }

    private static Request copies(Channel channel) throws IOException {
        channel.queueDeclare("q", true, false, false, Map.of());
        channel.queueBind("q", "amq.topic", "#");
        List<String> keys = IntStream.range(0, 10_000).mapToObj(i -> "k." + i).toList();
        return () -> publish(channel, "amq.topic", "k", Map.of("CC", keys), 50);
    }

    private static Request fanout(Channel channel) throws IOException {
        CostlyFanouts.bindQueues(channel, 1_000);
        return () -> publish(channel, "amq.fanout", "", Map.of(), 300);
    }

    private static Request deaths(Channel channel) throws IOException {
        channel.queueDeclare("dead", true, false, false, Map.of());
        channel.queueDeclare(
                "q",
                true,
                false,
                false,
                Map.of("x-message-ttl", 0, "x-dead-letter-exchange", "", "x-dead-letter-routing-key", "dead"));
        Map<String, Object> nested =
                Map.of("list", IntStream.range(0, 2_000).boxed().toList());
        for (int depth = 0; depth < 25; depth++) {
            nested = Map.of("table", nested);
        }
        List<Object> deaths = new ArrayList<>();
        for (int i = 1; i < 1_000; i++) {
            deaths.add(Map.of("queue", "q" + i, "reason", "expired", "count", 1L));
        }
        deaths.add(Map.of("queue", "q", "reason", "expired", "count", 1L, "more", nested));
        return () -> {
            publish(channel, "", "q", Map.of("x-death", deaths), 300);
            Await.until("the dead letters", () -> channel.messageCount("dead") == 300);
        };
    }
}

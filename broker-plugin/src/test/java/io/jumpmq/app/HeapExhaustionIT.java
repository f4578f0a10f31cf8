package io.jumpmq.app;

import static io.jumpmq.management.api.status.ProblemKind.MEMORY_ALARM;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.jumpmq.simulation.Seeds;
import io.jumpmq.testing.ExpectedLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * An application leaks one kind of object into a small heap until the node refuses. A quiet queue must be served all the
 * while and after a restart with the same heap, and no confirmed message may be lost.
 */
class HeapExhaustionIT extends DrillScenario {
    private static final String HEAP = "-Xmx96m";
    private static final String IDLE = "idle";
    private static final int BATCH = 50;
    private static final int CONSUMING_CHANNELS = 300;

    private static final String SHOVELS = """
            {"global_parameters": [{"name": "note", "value": 1}],
             "parameters": [{"component": "shovel", "vhost": "/", "name": "copy", "value":
               {"src-uri": "amqp://", "src-exchange": "amq.topic", "dest-uri": "amqp://", "dest-queue": "idle"}}]}""";

    private static final List<String> SERIAL = List.of(HEAP);

    /** The young generation cannot reach its maximum, as with the launcher's options in so small a heap. */
    private static final List<String> STUNTED =
            List.of(HEAP, "-Xms24m", "-XX:MaxNewSize=64m", "-XX:NewRatio=1", "-XX:SurvivorRatio=3");

    private static final List<String> G1 =
            List.of("-Xmx128m", "-XX:-UseSerialGC", "-XX:+UseG1GC", "-XX:+ExplicitGCInvokesConcurrent");

    /** A seed's remainder selects the kind, so that consecutive seeds cover all. */
    private enum Leak {
        QUEUES("queues"),
        BINDINGS("bindings"),
        CONSUMERS("consumers"),
        SMALL_BACKLOGS("queues"),
        ELASTIC_QUEUES("queues"),
        EXCHANGES("exchanges"),
        LARGE_ARGUMENTS("bindings"),
        CHANNELS("channels");

        private final String named;

        Leak(String named) {
            this.named = named;
        }
    }

    private final List<Channel> consuming = new ArrayList<>();
    private Connection leaking;

    static LongStream seeds() {
        return Seeds.from(1, Leak.values().length - 1).stream();
    }

    private NodeProcess add(String name, List<String> javaOptions) {
        nodes.add(new NodeProcess(name, folder, "127.0.0.1", javaOptions.toArray(String[]::new)));
        return nodes.get(nodes.size() - 1);
    }

    private NodeProcess start(List<String> javaOptions) throws Exception {
        NodeProcess node = add("alone", javaOptions).startAlone().awaitReady();
        declare(node, Q, Map.of());
        declare(node, IDLE, Map.of());
        return node;
    }

    /** Leaks until the node refuses. The quiet queue gets a job with each batch. */
    private void leak(NodeProcess node, Leak leak, SplittableRandom random) throws Exception {
        Channel quiet = jobs.channel(node);
        Connection worker = jobs.work(node, Q);
        Channel channel = jobs.channel(node);
        leaking = channel.getConnection();
        Throwable refusal = null;
        for (int made = 0; refusal == null; made += BATCH) {
            int first = made;
            refusal = catchThrowable(() -> {
                for (int i = first; i < first + BATCH; i++) {
                    create(node, channel, leak, "leak-" + i, random);
                }
                channel.queueDeclarePassive(IDLE);
            });
            jobs.publish(quiet, Q, i -> "", 1, 0);
        }
        jobs.awaitDone(0);
        worker.close();
        assertThat(refusal).as(node::log).hasStackTraceContaining("not enough memory for another");
    }

    private void create(NodeProcess node, Channel channel, Leak leak, String name, SplittableRandom random)
            throws Exception {
        switch (leak) {
            case QUEUES -> channel.queueDeclareNoWait(name, true, false, false, null);
            case BINDINGS -> channel.queueBindNoWait(IDLE, "amq.topic", name + ".a".repeat(random.nextInt(5)), null);
            case EXCHANGES -> channel.exchangeDeclareNoWait(name, "topic", true, false, false, null);
            case LARGE_ARGUMENTS ->
                channel.queueBindNoWait(IDLE, "amq.direct", name, Map.of("note", "x".repeat(random.nextInt(60_000))));
            case ELASTIC_QUEUES -> {
                channel.queueDeclare(name, true, false, false, Map.of("x-queue-type", "elastic"));
                channel.basicCancel(channel.basicConsume(name, (tag, message) -> {}, tag -> {}));
            }
            case SMALL_BACKLOGS -> {
                channel.queueDeclareNoWait(name, true, false, false, null);
                for (int i = 0; i < 4; i++) {
                    channel.basicPublish("", name, null, new byte[random.nextInt(15_000)]);
                }
            }
            case CONSUMERS -> {
                // A refused consumer ends the others of its channel, so these are spread over many. A refused channel
                // would end the whole connection, so all channels are opened first.
                while (consuming.size() < CONSUMING_CHANNELS) {
                    consuming.add(leaking.createChannel());
                }
                consuming.get(random.nextInt(CONSUMING_CHANNELS)).basicConsume(IDLE, (tag, message) -> {}, tag -> {});
            }
            case CHANNELS -> {
                if (leaking.createChannel().getChannelNumber() == 500) {
                    leaking = jobs.channel(node).getConnection();
                }
            }
        }
    }

    /** A worker connects with a reply queue, and gets new jobs. */
    private void assertServes(NodeProcess node) throws Exception {
        Channel channel = jobs.channel(node);
        channel.queueDeclare(Q, true, false, false, null);
        channel.queueBind(channel.queueDeclare().getQueue(), "amq.direct", "replies");
        jobs.publish(channel, Q, i -> "", 10, 1_000);
        Connection worker = jobs.work(node, Q);
        jobs.awaitDone(0);
        worker.close();
    }

    private void restart(NodeProcess node) throws Exception {
        publish(node, 10, 1);
        node.kill();
        node.startAlone().awaitReady();
    }

    @Drill(MEMORY_ALARM)
    @Tag("slow")
    void aPolicyDeletesTheQueuesThatHaveFilledTheHeap() throws Exception {
        NodeProcess node = start(SERIAL);
        leak(node, Leak.QUEUES, new SplittableRandom(0));
        assertThat(node.log()).contains("new ones will be refused at");
        assertThat(awaitRow(node, MEMORY_ALARM).cause()).contains("queues in vhost '/'", "User 'guest'", "'leak-");
        assertThat(node.status("PUT", "queues/%2F/more", "{\"durable\": true}")).isEqualTo(507);
        assertServes(node);
        restart(node);
        assertServes(node);

        assertThat(awaitRow(node, MEMORY_ALARM)
                        .advises("Stop the application that leaks queues", "A policy with 'expires'", "-Xmx256m")
                        .paste())
                .contains("leak-0", "leak-999", Q);
        paste("jumpmq ctl set_policy leaked '^leak-' '{\"expires\": 1000}' --apply-to=queues --uri=" + node.uri());

        finish(node);
        declare(node, "more", Map.of());
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("sweep")
    void aLeakEndsWithARefusal(long seed) throws Exception {
        Leak leak = Leak.values()[Math.floorMod(seed, Leak.values().length)];
        NodeProcess node = start(SERIAL);
        leak(node, leak, new SplittableRandom(seed));

        assertThat(awaitRow(node, MEMORY_ALARM).cause()).as("seed %d", seed).contains(leak.named + " in vhost '/'");
        if (leak == Leak.CONSUMERS || leak == Leak.CHANNELS) {
            jobs.channel(node).queueDelete("unused"); // These leaks stop only where administrators alone are served.
        } else {
            assertServes(node);
        }
        if (leak == Leak.BINDINGS) {
            assertThat(node.status("POST", "definitions", SHOVELS))
                    .as(node::log)
                    .isBetween(200, 204);
        }
        leaking.abort();
        restart(node);
        assertServes(node);
    }

    @Test
    @Tag("sweep")
    void theConcurrentCollectorMeasuresTheHeapToo() throws Exception {
        NodeProcess node = start(G1);
        leak(node, Leak.QUEUES, new SplittableRandom(0));

        assertServes(node);
        restart(node);
        assertServes(node);
    }

    @Test
    @Tag("slow")
    void onlyTheHeapThatTheCollectorWillUseCounts() throws Exception {
        NodeProcess node = start(STUNTED);
        leak(node, Leak.QUEUES, new SplittableRandom(0));

        assertServes(node);
    }

    @Test
    @Tag("sweep")
    @ExpectedLog({"Fatal JVM error", "Java heap space"})
    void aDirectoryThatIsTooLargeForTheHeapNamesALargerOne() throws Exception {
        NodeProcess large = start(List.of());
        Channel channel = jobs.channel(large);
        for (int i = 0; i < 11_000; i++) {
            channel.queueDeclareNoWait("leak-" + i, true, false, false, null);
        }
        channel.queueDeclare("last", true, false, false, null);
        publish(large, 10, 1);
        large.kill();

        NodeProcess small = add("alone", SERIAL).startAlone();
        awaitRefusal(small, 4, "JUMPMQ_JAVA_OPTS=-Xmx256m");

        assertServes(large.startAlone().awaitReady());
    }

    @Test
    @Tag("sweep")
    void theSmallestNodeOfAClusterLimitsAllAndSurvivesAFailover() throws Exception {
        NodeProcess first = add("n1", List.of()).start().awaitReady();
        NodeProcess second = add("n2", List.of("-Xmx64m")).join(first).awaitReady();
        NodeProcess third = add("n3", List.of("-Xmx64m")).join(first).awaitReady();
        first.awaitVotes(3);
        Map<String, Object> quorum = Map.of("x-queue-type", "quorum");
        declare(first, Q, quorum);
        Channel channel = jobs.channel(first);

        Throwable refusal = catchThrowable(() -> {
            for (int i = 0; i < 20_000; i++) {
                channel.queueDeclareNoWait("leak-" + i, true, false, false, quorum);
                if (i % BATCH == 0) {
                    channel.queueDeclarePassive(Q);
                }
            }
        });
        assertThat(refusal).hasStackTraceContaining("not enough memory for another queue: the heap of node 'n");
        assertThat(paste("jumpmq ctl list_queues name messages consumers --uri=" + second.uri()))
                .contains("leak-0", Q);
        publish(first, 10, 1);
        first.kill();

        jobs.work(second, Q);
        publish(third, 10, 1);
        jobs.awaitDone(0);
        NodeProcess.await(
                "no queue is down", () -> problems(second).out().matches("(?s)(?!.*queues_down).*node_absent.*"));
    }
}

package io.jumpmq.app;

import static io.jumpmq.management.api.status.ProblemKind.ABANDONED;
import static io.jumpmq.management.api.status.ProblemKind.NO_CONSUMERS;
import static io.jumpmq.management.api.status.ProblemKind.RETIREMENT_BLOCKED;
import static io.jumpmq.management.api.status.ProblemKind.SHOVEL_STOPPED;
import static io.jumpmq.management.api.status.ProblemKind.STOPPED;
import static io.jumpmq.management.api.status.ProblemKind.STRANDED;
import static io.jumpmq.management.api.status.ProblemKind.UNBOUND;
import static io.jumpmq.management.api.status.ProblemKind.UNROUTABLE;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.jumpmq.testing.ExpectedLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;

/** Drills for rings, shovels, dead letters and damaged messages. */
class QueueDrillsIT extends DrillScenario {
    private static final String RING = "ring";
    private static final String SERVED = "served";
    private static final String LEFT = "left";

    private NodeProcess node;

    /** Starts a ring with jobs for two queues, of which one has a worker. */
    private Channel startRing(Map<String, Object> arguments) throws Exception {
        node = startAlone();
        Channel channel = jobs.channel(node);
        channel.exchangeDeclare(RING, "x-consistent-hash", true, false, arguments);
        for (String queue : List.of(SERVED, LEFT)) {
            channel.queueDeclare(queue, true, false, false, Map.of());
            channel.queueBind(queue, RING, "100");
        }
        jobs.work(node, SERVED);
        jobs.publish(node, RING, i -> "key-" + i, 100);
        return channel;
    }

    private void retire() throws Exception {
        paste("jumpmq ring drain ring left --move --uri=" + node.uri());
    }

    @Drill(ABANDONED)
    @Tag("slow")
    void abandoned() throws Exception {
        startRing(Map.of());

        awaitRow(node, ABANDONED).advises("retire the queue").paste();

        finish(node);
    }

    @Drill(UNBOUND)
    @Tag("sweep")
    void unbound() throws Exception {
        startRing(Map.of("x-ordered", true, "x-ordered-timeout", 0)).queueUnbind(LEFT, RING, "100");
        jobs.publish(node, RING, i -> "key-" + i, 100);

        awaitRow(node, UNBOUND).advises("move its messages").paste();

        finish(node);
    }

    @Drill(UNBOUND)
    @Tag("sweep")
    void unboundBeforeARestart() throws Exception {
        startRing(Map.of("x-ordered", false)).queueUnbind(LEFT, RING, "100");
        node.stop();
        node.start().awaitReady();
        jobs.work(node, SERVED);

        awaitRow(node, UNBOUND).advises("move its messages").paste();

        finish(node);
    }

    @Drill(UNROUTABLE)
    @Tag("sweep")
    void unroutable() throws Exception {
        Channel channel = startRing(Map.of());
        jobs.work(node, LEFT);
        jobs.awaitDone(0);
        paste("jumpmq ring set ring served=0 left=0 --yes --uri=" + node.uri());
        channel.basicPublish(RING, "dropped", null, new byte[1]);

        awaitRow(node, UNROUTABLE).advises("revert the change").paste();
        paste("jumpmq ring revert ring --yes --uri=" + node.uri());

        jobs.publish(node, RING, i -> "key-" + i, 100);
        finish(node);
    }

    @Drill(STRANDED)
    @Tag("sweep")
    void stranded() throws Exception {
        startRing(Map.of());
        retire();
        jobs.awaitDone(0);
        NodeProcess.await(
                "the retirement has ended",
                () -> node.get("rings/%2F/ring").path("retirements").isEmpty());
        jobs.publish(node, "", i -> LEFT, 10);

        awaitRow(node, STRANDED).advises("Move its messages").paste();

        finish(node);
    }

    @Drill(RETIREMENT_BLOCKED)
    @Tag("sweep")
    void retirementBlocked() throws Exception {
        startRing(Map.of());
        Connection hung = jobs.work(node, LEFT, 1, DrillJobs.HANGS);
        assertThat(node.status("POST", "rings/%2F/ring/retirements", "{\"queues\": [\"left\"]}"))
                .isEqualTo(200);

        Row row = awaitRow(node, RETIREMENT_BLOCKED).advises("Remove that cause");
        assertThat(row.cause() + row.paste()).contains("not acknowledged");
        hung.abort();

        finish(node);
    }

    @Drill(SHOVEL_STOPPED)
    @Tag("slow")
    void shovelStopped() throws Exception {
        node = startAlone();
        declare(node, Q, Map.of());
        declare(node, "target", Map.of());
        publish(node, 100, 10);
        jobs.work(node, "target");
        String shovel = """
                {"value": {"src-uri": "amqp://", "src-queue": "work", "dest-queue": "target",
                           "dest-uri": "amqp://mover:secret@127.0.0.1:%d"}}""".formatted(node.amqpPort());
        assertThat(node.status("PUT", "parameters/shovel/%2F/s", shovel)).isEqualTo(201);

        Row row = awaitRow(node, SHOVEL_STOPPED).advises("The shovel retries by itself");
        // In one attempt, the client may notice the closed socket before it reads the reason.
        NodeProcess.await("the cause", () -> problems(node).out().contains("ACCESS_REFUSED"));
        paste("jumpmq ctl add_user mover secret --uri=" + node.uri());
        paste("jumpmq ctl set_permissions mover '.*' '.*' '.*' --uri=" + node.uri());
        row.paste();

        finish(node);
    }

    @Drill(NO_CONSUMERS)
    @Tag("slow")
    void deadLettersInAQuorumQueueAlsoAfterARestart() throws Exception {
        node = startAlone();
        declare(node, "dead", Map.of("x-queue-type", "quorum"));
        declare(node, Q, Map.of("x-dead-letter-exchange", "dead"));
        Channel channel = jobs.channel(node);
        publish(node, 2, 2);
        channel.basicReject(channel.basicGet(Q, false).getEnvelope().getDeliveryTag(), false);
        awaitRow(node, NO_CONSUMERS);
        node.stop();
        node.startAlone().awaitReady();

        Row row = awaitRow(node, NO_CONSUMERS).advises("redrive it");
        assertThat(row.head()).startsWith("WARNING  queue 'dead'");
        assertThat(row.paste()).contains("job-1");
        paste("jumpmq queues redrive dead --uri=" + node.uri());
        jobs.work(node, Q);

        finish(node);
    }

    @Drill(STOPPED)
    @Tag("slow")
    @ExpectedLog(ExpectedLog.QUARANTINE)
    void stoppedAtADamagedMessage() throws Exception {
        List<String> options = List.of("--set=jumpmq.store.on_damage=stop");
        node = add("alone").startWith(options).awaitReady();
        declare(node, Q, Map.of());
        jobs.publish(jobs.channel(node), Q, i -> "key", 100, 100_000);
        node.stop();
        damageBodyOf("job-7;");
        node.startWith(options).awaitReady();
        jobs.work(node, Q);

        Row row =
                awaitRow(node, STOPPED).advises("continue without that message", "jumpmq.store.on_damage = quarantine");
        assertThat(row.paste()).contains("stopped");
        node.stop();
        node.startWith(List.of("--set=jumpmq.store.on_damage=quarantine")).awaitReady();
        jobs.work(node, Q);

        finish(node, 1);
    }

    private void damageBodyOf(String id) throws IOException {
        try (Stream<Path> files = Files.list(node.directory().resolve("messages"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                String content = Files.readString(file, ISO_8859_1);
                Files.writeString(file, content.replace(id + "\0\0\0\0\0\0", id + "\0\0\0\0\0!"), ISO_8859_1);
            }
        }
    }
}

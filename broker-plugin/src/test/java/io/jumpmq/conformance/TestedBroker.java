package io.jumpmq.conformance;

import io.jumpmq.app.EmbeddedCluster;
import io.jumpmq.app.JumpMq;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The broker that suites test instead of one that they start themselves: a RabbitMQ, with {@code -Dbroker.uri=amqp://…}
 * and {@code -Dmanagement.uri=http://…}, or a JumpMQ cluster, with {@code -Dbroker.nodes=3}. In a cluster, each
 * connection goes to the next node.
 */
public final class TestedBroker {
    private static final boolean IS_RABBITMQ =
            System.getProperty("broker.uri") != null || System.getProperty("management.uri") != null;
    static final int NODES = Integer.getInteger("broker.nodes", 1);

    /** The shared cluster, which stops with the process. */
    private static final class Cluster {
        static final List<JumpMq> NODES = start();
        private static final AtomicInteger LAST = new AtomicInteger();

        private static List<JumpMq> start() {
            try {
                Path folder = Files.createTempDirectory(Files.createDirectories(Path.of("target")), "cluster");
                return EmbeddedCluster.start(
                        TestedBroker.NODES,
                        folder,
                        Map.of("cluster.secret_file", folder.resolve("secret").toString(), "cluster.await", "all"));
            } catch (IOException e) {
                throw new IllegalStateException(e);
            }
        }

        static JumpMq next() {
            return NODES.get(Math.floorMod(LAST.incrementAndGet(), NODES.size()));
        }
    }

    private TestedBroker() {}

    /** Whether a system property selects a RabbitMQ or a cluster. */
    public static boolean isGiven() {
        return isRabbitMq() || isCluster();
    }

    /** Whether the tested broker is a RabbitMQ. */
    public static boolean isRabbitMq() {
        return IS_RABBITMQ;
    }

    /**
     * Selects the expected value for the tested broker, where the two differ; {@code docs/reference/compatibility.md} lists the
     * differences.
     */
    public static <T> T expected(T ofJumpMq, T ofRabbitMq) {
        return IS_RABBITMQ ? ofRabbitMq : ofJumpMq;
    }

    /** The smallest frame_max that the broker accepts. */
    static int smallestFrameMax() {
        return expected(4_096, 8_192);
    }

    static boolean isCluster() {
        return NODES > 1;
    }

    /** The AMQP URI for the next connection. */
    public static String uri() {
        return isCluster() ? Cluster.next().uri() : Objects.requireNonNull(System.getProperty("broker.uri"));
    }

    /** The URI of its HTTP API. */
    public static String managementUri() {
        return isCluster()
                ? "http://127.0.0.1:" + Cluster.next().managementPort()
                : Objects.requireNonNull(System.getProperty("management.uri"));
    }
}

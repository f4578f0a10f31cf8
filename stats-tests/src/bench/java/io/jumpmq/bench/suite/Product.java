package io.jumpmq.bench.suite;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** A broker implementation that the benchmarks can start: RabbitMQ, or a build of JumpMQ. */
public interface Product {
    String name();

    /**
     * The command that runs one node in the foreground.
     *
     * @param directory shared by all nodes
     * @param nodes the ports of all nodes; the others join the first
     * @param number which of them to run, from 1
     * @param configuration lines in the format of rabbitmq.conf, which both brokers read
     */
    ProcessBuilder node(Path directory, List<Ports> nodes, int number, String configuration) throws IOException;

    /** The command that runs a router of these nodes, if the product has routers. */
    Optional<ProcessBuilder> router(Path directory, List<Ports> nodes, Ports own);

    /** A command of the product's command line, for the first node. For RabbitMQ, the first word names the program. */
    ProcessBuilder administration(Path directory, List<Ports> nodes, List<String> words);

    /** The words of the {@link #administration} command that a node needs before it serves metrics, if there is one. */
    Optional<List<String>> enablingMetrics();

    /** How often a node has logged that another one is down. */
    long timesDeclaredDown(Path directory, int number) throws IOException;
}

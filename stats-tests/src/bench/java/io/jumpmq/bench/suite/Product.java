package io.jumpmq.bench.suite;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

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

    /** How often a node has logged that another one is down. */
    long timesDeclaredDown(Path directory, int number) throws IOException;
}

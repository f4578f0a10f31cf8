package io.jumpmq.bench.suite;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;

/**
 * A part of the benchmark suite, which one argument of {@code benchmarks.sh} selects. Each part has a results file and
 * a section of BENCHMARKS.md.
 */
enum Part {
    SINGLE(RabbitMq.NAME, JumpMq.NAME),
    TLS(RabbitMq.NAME, JumpMq.NAME),
    QUORUM(RabbitMq.NAME, JumpMq.NAME),
    SCALE(Growth.SMALL, Growth.LARGE),
    QUEUES(RabbitMq.NAME, JumpMq.NAME),
    CONNECTIONS(RabbitMq.NAME, JumpMq.NAME);

    final String reference;
    final String subject;

    Part(String reference, String subject) {
        this.reference = reference;
        this.subject = subject;
    }

    void measure(Recorder recorder) throws IOException, InterruptedException {
        switch (this) {
            case SINGLE -> SingleNode.plain(recorder);
            case TLS -> SingleNode.tls(recorder);
            case QUORUM -> Quorum.measure(recorder);
            case SCALE -> Growth.measure(recorder);
            case QUEUES -> ManyQueues.measure(recorder);
            case CONNECTIONS -> ManyConnections.measure(recorder);
        }
    }

    /**
     * Whether this part starts a new broker for each measurement (see {@link Trial}), instead of running loads on a
     * warmed-up one.
     */
    boolean hasTrials() {
        return this == QUEUES || this == CONNECTIONS;
    }

    boolean hasPeer() {
        return reference.equals(RabbitMq.NAME);
    }

    String id() {
        return name().toLowerCase(Locale.ROOT);
    }

    Path file() {
        return Settings.output().resolve("results/" + id() + ".tsv");
    }
}

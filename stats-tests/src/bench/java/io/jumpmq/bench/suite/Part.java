package io.jumpmq.bench.suite;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;

/** What one argument of {@code benchmarks.sh} measures. Each part has a results file and a section of the page. */
enum Part {
    SINGLE(RabbitMq.NAME, JumpMq.NAME),
    TLS(RabbitMq.NAME, JumpMq.NAME),
    QUORUM(RabbitMq.NAME, JumpMq.NAME),
    SCALE(Growth.SMALL, Growth.LARGE);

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
        }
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

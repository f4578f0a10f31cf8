package io.jumpmq.bench.suite;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;

/**
 * A part of the benchmark suite, which one argument of {@code benchmarks.sh} selects. Each part has a results file, and
 * most have a section of BENCHMARKS.md.
 */
enum Part {
    JOB(RabbitMq.NAME, JumpMq.NAME),
    SPREAD(RabbitMq.NAME, JumpMq.NAME),
    SINGLE(RabbitMq.NAME, JumpMq.NAME),
    TLS(RabbitMq.NAME, JumpMq.NAME),
    QUORUM(RabbitMq.NAME, JumpMq.NAME),
    BACKLOG(ElasticBacklog.QUORUM, ElasticBacklog.ELASTIC),
    COLD(RabbitMq.NAME, JumpMq.NAME),
    COSTLY(RabbitMq.NAME, JumpMq.NAME),
    SCALE(Growth.SMALL, Growth.LARGE),
    QUEUES(RabbitMq.NAME, JumpMq.NAME),
    CONNECTIONS(RabbitMq.NAME, JumpMq.NAME),
    INTERFACES(RabbitMq.NAME, JumpMq.NAME),
    LARGE(RabbitMq.NAME, JumpMq.NAME),
    VERIFY(LargeMessages.TLS, LargeMessages.VERIFY_PEER),
    LINKS(LargeMessages.PLAIN_LINKS, LargeMessages.TLS_LINKS);

    final String reference;
    final String subject;

    Part(String reference, String subject) {
        this.reference = reference;
        this.subject = subject;
    }

    void measure(Recorder recorder) throws IOException, InterruptedException {
        switch (this) {
            case JOB -> WholeJob.measure(recorder);
            case SPREAD -> SpreadJob.measure(recorder);
            case SINGLE -> SingleNode.plain(recorder);
            case TLS -> SingleNode.tls(recorder);
            case QUORUM -> Quorum.measure(recorder);
            case BACKLOG -> ElasticBacklog.measure(recorder);
            case COLD -> ColdBacklog.measure(recorder);
            case COSTLY -> CostlyRequests.measure(recorder);
            case SCALE -> Growth.measure(recorder);
            case QUEUES -> ManyQueues.measure(recorder);
            case CONNECTIONS -> ManyConnections.measure(recorder);
            case INTERFACES -> Interfaces.measure(recorder);
            case LARGE -> LargeMessages.besideRabbitMq(recorder);
            case VERIFY -> LargeMessages.verifyPeer(recorder);
            case LINKS -> LargeMessages.links(recorder);
        }
    }

    /** Whether BENCHMARKS.md has a section for this part. Otherwise its table is only printed. */
    boolean isPublished() {
        return this != LARGE && this != VERIFY && this != LINKS;
    }

    /** Whether the chart of the ratios to RabbitMQ has this part's rows. */
    boolean isInChart() {
        return this == SINGLE || this == TLS || this == QUORUM || this == COLD;
    }

    /** How long this part warms up and measures, for the sentence above its table. */
    String times() {
        return switch (this) {
            case QUEUES, CONNECTIONS ->
                String.format(
                        "New brokers; %d s idle; a limit of %d s per step",
                        this == QUEUES ? Settings.idle().toSeconds() : Settings.seconds(),
                        Settings.stepLimit().toSeconds());
            case INTERFACES -> String.format("New brokers for each size; %d s per row", Settings.seconds());
            case BACKLOG -> "Half a backlog of each type as warm-up";
            case COLD -> "A tenth of a backlog as warm-up";
            case COSTLY -> "One short load as warm-up";
            case JOB, SPREAD ->
                String.format(
                        "%d s of warm-up; %d s per run; %d queues%s",
                        Settings.warmUpSeconds(),
                        Settings.seconds(),
                        Settings.ringQueues(),
                        this == JOB ? " in RabbitMQ" : "");
            case SINGLE, TLS, QUORUM, SCALE, LARGE, VERIFY, LINKS ->
                String.format("%d s of warm-up; %d s per load", Settings.warmUpSeconds(), Settings.seconds());
        };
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

package io.jumpmq.bench.suite;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** The environment variables that {@code benchmarks.sh} documents and fills with defaults. */
public final class Settings {
    private Settings() {}

    static int rounds() {
        return count("ROUNDS");
    }

    /** How many seconds a steady load is measured. */
    static int seconds() {
        return count("DURATION");
    }

    /** The duration of the load that warms up each new broker. */
    static int warmUpSeconds() {
        return count("WARM_UP");
    }

    public static Duration soak() {
        return Duration.ofMinutes(count("MINUTES"));
    }

    static int firstPort() {
        return count("BASE");
    }

    static int backlog() {
        return count("BACKLOG");
    }

    /** The number of the ring's queues in the whole job. */
    static int ringQueues() {
        return count("RING_QUEUES");
    }

    static List<Integer> quorumQueues() {
        return counts("QUORUM_QUEUES");
    }

    static List<Integer> classicQueues() {
        return counts("CLASSIC_QUEUES");
    }

    static List<Integer> listedQueues() {
        return counts("LISTED_QUEUES");
    }

    static List<Interfaces.Setup> setups() {
        return words("SETUPS")
                .map(word -> Interfaces.Setup.valueOf(word.toUpperCase(Locale.ROOT)))
                .toList();
    }

    static List<Integer> connections() {
        return counts("CONNECTIONS");
    }

    /** How long the many-queues benchmark leaves its queues idle after importing their definitions. */
    static Duration idle() {
        return Duration.ofSeconds(count("IDLE"));
    }

    /** The time limit for one step of a {@link Trial}, such as an import of queues. */
    static Duration stepLimit() {
        return Duration.ofSeconds(count("LIMIT"));
    }

    /** The brokers that a comparison measures: RabbitMQ, JumpMQ or both, and the baseline if there is one. */
    static List<Product> products() {
        Stream<Product> baseline = baseline().map(launcher -> (Product) new JumpMq(JumpMq.BASELINE, launcher)).stream();
        return Stream.concat(words("BROKERS").map(Settings::product), baseline).toList();
    }

    private static Product product(String name) {
        return switch (name) {
            case RabbitMq.NAME -> new RabbitMq(rabbitMq());
            case JumpMq.NAME -> JumpMq.current();
            default -> throw new IllegalArgumentException("BROKERS may name RabbitMQ and JumpMQ, not '" + name + "'");
        };
    }

    static Path jumpMq() {
        return path("JUMPMQ");
    }

    static Optional<Path> baseline() {
        return text("BASELINE").isEmpty() ? Optional.empty() : Optional.of(path("BASELINE"));
    }

    static Path rabbitMq() {
        return path("RABBITMQ_HOME");
    }

    public static Path output() {
        return path("OUTPUT");
    }

    /** A directory for the brokers' data and logs. */
    static Path scratch() {
        return path("SCRATCH");
    }

    private static int count(String name) {
        return count(name, text(name));
    }

    private static List<Integer> counts(String name) {
        return words(name).map(word -> count(name, word)).toList();
    }

    private static int count(String name, String value) {
        if (!value.matches("[1-9][0-9]{0,8}")) {
            throw new IllegalArgumentException(name + " must be a positive number, not '" + value + "'");
        }
        return Integer.parseInt(value);
    }

    private static Stream<String> words(String name) {
        return Commands.words(text(name)).stream().filter(word -> !word.isEmpty());
    }

    private static Path path(String name) {
        if (text(name).isEmpty()) {
            throw new IllegalArgumentException(name + " is not set");
        }
        return Path.of(text(name)).toAbsolutePath();
    }

    private static String text(String name) {
        return System.getenv().getOrDefault(name, "");
    }
}

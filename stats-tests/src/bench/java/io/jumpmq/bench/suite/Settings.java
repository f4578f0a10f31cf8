package io.jumpmq.bench.suite;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/** The environment variables that {@code benchmarks.sh} documents and fills with defaults. */
public final class Settings {
    private Settings() {}

    static int rounds() {
        return count("ROUNDS");
    }

    /** How long a steady load is measured. */
    static int seconds() {
        return count("DURATION");
    }

    /** How long each broker runs its first load. */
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
        if (!text(name).matches("[1-9][0-9]{0,8}")) {
            throw new IllegalArgumentException(name + " must be a positive number, not '" + text(name) + "'");
        }
        return Integer.parseInt(text(name));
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

package io.jumpmq.config;

import java.util.List;

/**
 * What is logged in one place.
 *
 * @param level no less than this
 * @param formatter plaintext or json
 */
public record LogOptions(Option<String> level, Option<String> formatter) {
    /**
     * Under RabbitMQ's names.
     *
     * @param where for the explanation
     */
    static LogOptions under(String prefix, String where) {
        return new LogOptions(
                new Option<>(
                        prefix + ".level",
                        Kind.level(),
                        "info",
                        "The minimum level of messages logged to " + where + "."),
                new Option<>(
                        prefix + ".formatter",
                        Kind.choice("plaintext", "json"),
                        "plaintext",
                        "The format of " + where
                                + " log: plain text, or one JSON object per line with RabbitMQ's fields."));
    }

    List<Option<?>> all() {
        return List.of(level, formatter);
    }
}

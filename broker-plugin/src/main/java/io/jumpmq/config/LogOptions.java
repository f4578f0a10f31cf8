package io.jumpmq.config;

import java.util.List;

/**
 * The settings of one log output.
 *
 * @param level the minimum level
 * @param formatter plaintext or json
 */
public record LogOptions(Option<String> level, Option<String> formatter) {
    /**
     * Declares the options under a prefix, with RabbitMQ's key names.
     *
     * @param where names the output in the help text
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

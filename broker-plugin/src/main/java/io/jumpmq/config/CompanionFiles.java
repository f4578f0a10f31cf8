package io.jumpmq.config;

import io.jumpmq.text.TextFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Reads the files that RabbitMQ keeps beside rabbitmq.conf. advanced.config is applied after all .conf files, and
 * overrides them. rabbitmq.config and rabbitmq-env.conf are not applied; their settings are only reported.
 */
final class CompanionFiles {
    static final String ADVANCED_VARIABLE = "RABBITMQ_ADVANCED_CONFIG_FILE";

    private static final Pattern ASSIGNMENT = Pattern.compile("\\s*(?:export\\s+)?([A-Z_]+)=");

    private final Set<Path> directories = new LinkedHashSet<>();
    private final ErlangSettings erlang;
    private final Problems problems;

    CompanionFiles(ErlangSettings erlang, Problems problems) {
        this.erlang = erlang;
        this.problems = problems;
    }

    void lookIn(Path directory) {
        directories.add(directory);
    }

    /**
     * Reads the companion files in the directories that were added since the last call.
     *
     * @param named a file to read instead of each directory's advanced.config; empty if there is none
     */
    void read(String named) {
        Optional<Path> chosen = Stream.of(named, named + ".config")
                .map(Path::of)
                .filter(file -> !named.isEmpty() && Files.isRegularFile(file))
                .findFirst();
        if (chosen.isEmpty() && !named.isEmpty()) {
            problems.warning("The environment variable " + ADVANCED_VARIABLE + " has no effect in JumpMQ");
        }
        chosen.ifPresent(erlang::applyFile);
        for (Path directory : directories) {
            Path advanced = directory.resolve("advanced.config");
            if (chosen.isEmpty() && Files.isRegularFile(advanced)) {
                erlang.applyFile(advanced);
            }
            erlang.skipFile(directory.resolve("rabbitmq.config"));
            skipScript(directory.resolve("rabbitmq-env.conf"));
        }
        directories.clear();
    }

    private void skipScript(Path script) {
        if (!Files.isRegularFile(script)) {
            return;
        }
        try {
            for (TextFile.Line line : TextFile.read(script).lines()) {
                Matcher assignment = ASSIGNMENT.matcher(line.text());
                if (assignment.lookingAt()) {
                    problems.missed(
                            script + ":" + line.number() + ": " + assignment.group(1),
                            "this script is not run; set its variables in the environment, with the prefix RABBITMQ_");
                }
            }
        } catch (IOException e) {
            problems.warning(script + " is ignored, and cannot be read: " + TextFile.reason(e));
        }
    }
}

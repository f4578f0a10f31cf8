package io.jumpmq.management.api.common;

import io.jumpmq.text.Shell;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A {@code jumpmq} command that an operator can paste into a shell, whatever characters its names have. */
public final class NextCommand {
    private final String verb;
    private final List<String> names;
    private final List<String> options = new ArrayList<>();
    private @Nullable Needs needs;

    /** @param verb two words, such as {@code queues stuck}, and any options that are already quoted */
    public NextCommand(String verb, String vhost, String... names) {
        this.verb = verb;
        this.names = List.of(names);
        if (!vhost.equals("/")) {
            with("--vhost", vhost);
        }
    }

    public NextCommand with(String flag) {
        options.add(flag);
        return this;
    }

    public NextCommand with(String option, String value) {
        options.addAll(value.startsWith("-") ? List.of(option + "=" + value) : List.of(option, value));
        return this;
    }

    public NextCommand needing(Needs permissions) {
        needs = permissions;
        return this;
    }

    /** Null if the step is open to everyone who sees its row. */
    public @Nullable Needs needs() {
        return needs;
    }

    @Override
    public String toString() {
        List<List<String>> words = names.stream().anyMatch(name -> name.startsWith("-"))
                ? List.of(options, List.of("--"), names)
                : List.of(names, options);
        return Stream.concat(
                        Stream.of("jumpmq", verb),
                        words.stream().flatMap(List::stream).map(Shell::quote))
                .collect(Collectors.joining(" "));
    }
}

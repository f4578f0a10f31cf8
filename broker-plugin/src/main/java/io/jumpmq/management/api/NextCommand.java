package io.jumpmq.management.api;

import io.jumpmq.text.Shell;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A {@code jumpmq} command that an operator can paste into a shell, whatever characters its names have. */
final class NextCommand {
    private final String verb;
    private final List<String> names;
    private final List<String> options = new ArrayList<>();

    /** @param verb two words, such as {@code queues stuck} */
    NextCommand(String verb, String vhost, String... names) {
        this.verb = verb;
        this.names = List.of(names);
        if (!vhost.equals("/")) {
            with("--vhost", vhost);
        }
    }

    /** The two words after {@code jumpmq} in a command's text. */
    static String verbOf(String command) {
        return Stream.of(command.split(" ", 4)).skip(1).limit(2).collect(Collectors.joining(" "));
    }

    NextCommand with(String flag) {
        options.add(flag);
        return this;
    }

    NextCommand with(String option, String value) {
        options.addAll(value.startsWith("-") ? List.of(option + "=" + value) : List.of(option, value));
        return this;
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

package io.jumpmq.cli.ctl;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Model.OptionSpec;

/**
 * The help for the verbs of one command.
 *
 * @param command the words before the verb, such as {@code jumpmq ctl}
 * @param verbs the usage of each verb, with the sentence that describes it
 */
record VerbHelp(String command, Map<String, String> verbs) {
    String ofAll(Collection<String> subcommands) {
        StringBuilder text = new StringBuilder("Usage: " + command + " [OPTIONS] VERB [ARGUMENTS]\n\n");
        verbs.forEach((usage, summary) -> text.append(entry(usage, summary)));
        return text.append("\n'" + command + " --help' lists the options"
                        + (subcommands.isEmpty() ? "" : ", and the commands " + String.join(", ", subcommands)) + ".\n")
                .toString();
    }

    /** The help for one verb, with those options that its usage or its sentence names. Empty for an unknown verb. */
    Optional<String> of(String verb, List<OptionSpec> options) {
        return verbs.entrySet().stream()
                .filter(known -> known.getKey().split(" ", 2)[0].equals(verb))
                .findFirst()
                .map(known -> text(known.getKey(), known.getValue(), options));
    }

    private String text(String usage, String summary, List<OptionSpec> options) {
        List<String> words = List.of((usage + " " + summary).split("[^\\w-]+"));
        StringBuilder named = new StringBuilder();
        for (OptionSpec option : options) {
            if (words.contains(option.longestName())) {
                named.append(entry(String.join(", ", option.names()), String.join(" ", option.description())));
            }
        }
        return "Usage: " + command + " [OPTIONS] " + usage + "\n\n" + summary + "\n\n"
                + (named.isEmpty() ? "" : named + "\n") + "'" + command + " --help' lists all options.\n";
    }

    private static String entry(String term, String meaning) {
        return "  " + term + "\n      " + meaning + "\n";
    }
}

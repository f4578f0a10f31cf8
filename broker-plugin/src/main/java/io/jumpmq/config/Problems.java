package io.jumpmq.config;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Collects invalid and ineffective settings, so that one start reports all of them. */
final class Problems {
    private static final int MAX_TOLD = 50;

    private final Set<String> errors = new LinkedHashSet<>();
    private final Map<String, List<String>> missed = new LinkedHashMap<>();
    private final List<String> warnings = new ArrayList<>();
    private final List<String> ignored = new ArrayList<>();
    private final List<String> notes = new ArrayList<>();

    void error(String text) {
        errors.add(text);
    }

    void warning(String text) {
        warnings.add(text);
    }

    void note(String text) {
        notes.add(text);
    }

    /**
     * Records a setting that JumpMQ does not support, and whose absence changes the broker's behaviour. It becomes a
     * warning.
     */
    void missed(String where, String why) {
        missed.computeIfAbsent(why, unused -> new ArrayList<>()).add(where);
    }

    /** Records a setting that makes no difference in JumpMQ. */
    void ignored(String where) {
        ignored.add(where);
    }

    /**
     * Fails if any setting is invalid.
     *
     * @throws ConfigException with all errors, one per line
     */
    void requireNone() {
        if (!errors.isEmpty()) {
            List<String> told = errors.stream().limit(MAX_TOLD).toList();
            String more = errors.size() > MAX_TOLD ? "\n… and " + (errors.size() - MAX_TOLD) + " more" : "";
            throw new ConfigException(String.join("\n", told) + more);
        }
    }

    List<String> errors() {
        return List.copyOf(errors);
    }

    /** The warnings. Unsupported settings that have the same reason share one line. */
    List<String> warnings() {
        List<String> all = new ArrayList<>(warnings);
        missed.forEach((why, where) -> all.add(String.join(", ", where) + ": not supported: " + why));
        return all;
    }

    List<String> ignored() {
        return List.copyOf(ignored);
    }

    List<String> notes() {
        return List.copyOf(notes);
    }
}

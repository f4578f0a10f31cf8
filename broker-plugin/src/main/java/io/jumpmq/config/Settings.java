package io.jumpmq.config;

import io.jumpmq.text.Secrets;
import io.jumpmq.text.TextFile;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The effective settings: the configured values and the defaults. Each of these sources overrides the earlier ones:
 * files, advanced.config, environment, command line.
 */
public final class Settings {
    /** Sorts 2 before 10. */
    static final Comparator<String> NUMERIC_ORDER =
            Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder());

    private final Map<Option<?>, Map<String, Object>> values;
    private final Problems problems;

    private Settings(Map<Option<?>, Map<String, Object>> values, Problems problems) {
        this.values = values;
        this.problems = problems;
    }

    /** Collects the settings and their problems, one source at a time. */
    public static final class Builder {
        private final Map<String, String> environment;
        private final Map<Option<?>, Map<String, Object>> values = new HashMap<>();
        private final Map<String, ConfFile.Entry> entries = new LinkedHashMap<>();
        private final Problems problems = new Problems();
        private final CompanionFiles companions;

        /** Creates a builder without environment variables. */
        public Builder() {
            this(Map.of());
        }

        /**
         * Creates a builder whose files may refer to these variables. Call {@link #environment} to apply the variables
         * as settings.
         */
        public Builder(Map<String, String> environment) {
            this.environment = Map.copyOf(environment);
            this.companions = new CompanionFiles(new ErlangSettings(this, problems), problems);
        }

        /**
         * Reads a file in rabbitmq.conf's syntax and the {@code .conf} files in {@code conf.d} beside it, or the {@code
         * .conf} files of a directory.
         */
        public Builder file(Path path) {
            ConfFile reader = new ConfFile(environment, problems);
            for (Path file : reader.files(path)) {
                reader.read(file, entry -> set(entry.where(), entry.key(), entry.value()));
            }
            companions.lookIn(ConfFile.directoryOf(path));
            return this;
        }

        /** Applies JumpMQ's and RabbitMQ's environment variables. */
        public Builder environment() {
            companions.read(environment.getOrDefault(CompanionFiles.ADVANCED_VARIABLE, ""));
            new Environment(environment, this, problems).read();
            return this;
        }

        /**
         * Sets one value.
         *
         * @param where the value's source, for error messages
         */
        public Builder set(String where, String key, String text) {
            register(where, key, text);
            Option<?> option = Options.ofKey(key);
            if (option != null) {
                put(where, option, key, text);
                return this;
            }
            RabbitMqKeys.Verdict verdict = RabbitMqKeys.verdict(key, text);
            // If the equals sign after a password's key is missing, the key includes the password up to its own.
            String shown = Secrets.hidden(key);
            switch (verdict.kind()) {
                case IGNORED -> problems.ignored(where + ": " + shown);
                case MISSED -> problems.missed(where + ": " + shown, verdict.why());
                case UNKNOWN ->
                    problems.error(where + ": unknown setting " + TextFile.visible(shown) + nearest(key)
                            + "; 'jumpmq config' lists all settings");
            }
            return this;
        }

        /** Records a value for the check of {@link AccessRestrictions}, without applying or reporting it. */
        void register(String where, String key, String text) {
            entries.put(key, new ConfFile.Entry(where, key, text));
        }

        /** Removes the values that earlier sources gave to this key and to its subkeys. */
        void unset(String key) {
            Predicate<String> covered = other -> other.equals(key) || other.startsWith(key + ".");
            entries.keySet().removeIf(covered);
            values.forEach((option, members) ->
                    members.keySet().removeIf(name -> covered.test(option.key().replace("*", name))));
            values.values().removeIf(Map::isEmpty);
        }

        private void put(String where, Option<?> option, String key, String text) {
            try {
                if (text.startsWith("encrypted:")) {
                    throw new IllegalArgumentException("encrypted values are not supported");
                }
                Object value = option.kind().parse(text);
                values.computeIfAbsent(LimitAliases.target(option), unused -> new LinkedHashMap<>())
                        .put(option.member(key), value);

                if (Kind.wasCapped(text, value)) {
                    problems.warning(
                            where + ": " + key + " = " + text + " is above the maximum: " + value + " applies");
                }
            } catch (IllegalArgumentException e) {
                String shown = Options.PASSWORDS.contains(option) ? "" : " = " + TextFile.visible(Secrets.hidden(text));
                String problem = (where.equals(key) ? key : where + ": " + key) + shown + ": " + e.getMessage();
                // RabbitMQ starts with an invalid value for loopback_users, so here too it causes only a warning.
                if (option.equals(Options.LOOPBACK_USERS)) {
                    problems.warning(problem + "; the line is ignored");
                } else {
                    problems.error(problem);
                }
            }
        }

        private static String nearest(String key) {
            return Options.ALL.stream()
                    .map(Option::key)
                    .filter(known -> distance(known, key) <= 2)
                    .findFirst()
                    .map(known -> " (" + known + "?)")
                    .orElse("");
        }

        /** The Levenshtein distance. */
        private static int distance(String a, String b) {
            int[] row = new int[b.length() + 1];
            for (int j = 0; j <= b.length(); j++) {
                row[j] = j;
            }
            for (int i = 1; i <= a.length(); i++) {
                int diagonal = row[0];
                row[0] = i;
                for (int j = 1; j <= b.length(); j++) {
                    int swap = diagonal + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
                    diagonal = row[j];
                    row[j] = Math.min(swap, Math.min(row[j], row[j - 1]) + 1);
                }
            }
            return row[b.length()];
        }

        /**
         * Builds the settings.
         *
         * @throws ConfigException with all errors, one per line, each with its file and line or its variable
         */
        public Settings build() {
            Settings settings = buildLeniently();
            problems.requireNone();
            return settings;
        }

        /**
         * Builds the settings from the valid values, without throwing, so that the caller can check them for further
         * problems. {@link Settings#errors} lists the invalid values.
         */
        public Settings buildLeniently() {
            companions.read("");
            Settings settings = new Settings(values, problems);
            ListenerAliases.resolve(settings)
                    .forEach((option, members) -> values.putIfAbsent(option, new LinkedHashMap<>(members)));

            new AccessRestrictions(settings, entries, problems).check();
            if (settings.lacksDefaultPassword()) {
                problems.note(
                        "default_user is set and default_pass is not, so a new node starts only if it loads definitions with users");
            }
            return settings;
        }
    }

    /**
     * Whether the default user is not guest, but has guest's well-known password for lack of its own. Unlike guest, that
     * user could log in from any address.
     */
    public boolean lacksDefaultPassword() {
        return !get(Options.DEFAULT_USER).equals(Options.DEFAULT_USER.initial()) && !isSet(Options.DEFAULT_PASSWORD);
    }

    /** The errors that make these settings unusable, one per entry. */
    public List<String> errors() {
        return problems.errors();
    }

    /** Returns a copy in which this option is not set. */
    public Settings without(Option<?> option) {
        Map<Option<?>, Map<String, Object>> others = new HashMap<>(values);
        others.remove(option);
        return new Settings(others, problems);
    }

    /** Warnings for the log about settings that do not take effect as written. */
    public List<String> warnings() {
        return problems.warnings();
    }

    /** The RabbitMQ keys that were given and make no difference in JumpMQ, each with its location. */
    public List<String> ignored() {
        return problems.ignored();
    }

    /** Explanations for {@code config check} that do not indicate a problem. */
    public List<String> notes() {
        return problems.notes();
    }

    /** The effective values, by key. Passwords are masked. */
    public Map<String, String> described() {
        Map<String, String> all = new LinkedHashMap<>();
        Options.ALL.forEach(option -> describe(option, all));
        return all;
    }

    private <T> void describe(Option<T> option, Map<String, String> into) {
        if (option.isFamily()) {
            members(option)
                    .forEach((name, value) -> into.put(
                            option.key().replace("*", name), option.kind().print(value)));
        } else {
            find(option)
                    .ifPresent(value -> into.put(
                            option.key(),
                            Options.PASSWORDS.contains(option)
                                    ? "********"
                                    : Secrets.withoutCredentials(option.kind().print(value))));
        }
    }

    /** The keys that were set explicitly. */
    public Set<String> chosen() {
        Set<String> keys = new HashSet<>();
        values.forEach((option, members) ->
                members.keySet().forEach(name -> keys.add(option.key().replace("*", name))));
        return keys;
    }

    /** Whether the option was set explicitly, even if to its default. */
    public boolean isSet(Option<?> option) {
        return values.containsKey(option);
    }

    /** The configured value, or else the default. */
    @SuppressWarnings("unchecked") // Each option's values were parsed by its own kind.
    public <T> Optional<T> find(Option<T> option) {
        Object value = values.getOrDefault(option, Map.of()).get("");
        return Optional.ofNullable(value == null ? option.initial() : (T) value);
    }

    /** As {@link #find}, for an option that always has a value. */
    public <T> T get(Option<T> option) {
        return find(option).orElseThrow(() -> new NoSuchElementException(option.key()));
    }

    /** The values of an option with numbered keys, such as {@code auth_backends.1}, in the order of their numbers. */
    public <T> List<T> list(Option<T> family) {
        Map<String, T> sorted = new TreeMap<>(NUMERIC_ORDER);
        sorted.putAll(members(family));
        return List.copyOf(sorted.values());
    }

    /**
     * The configured values of an option whose key ends in {@code .*}, by the part of the key that replaces the
     * asterisk.
     */
    @SuppressWarnings("unchecked") // Each option's values were parsed by its own kind.
    public <T> Map<String, T> members(Option<T> family) {
        return Collections.unmodifiableMap((Map<String, T>) (Map<String, ?>) values.getOrDefault(family, Map.of()));
    }
}

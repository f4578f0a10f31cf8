package io.jumpmq.config;

import io.jumpmq.text.Secrets;
import io.jumpmq.text.TextFile;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads files in rabbitmq.conf's syntax: lines of {@code key = value}, with {@code #} before comments. */
final class ConfFile {
    private static final String EXTENSION = ".conf";
    private static final String MORE = "conf.d";
    private static final Pattern VARIABLE = Pattern.compile("\\$\\((\\w+)\\)");
    private static final Pattern COMMENT = Pattern.compile("[ \\t]#");

    /**
     * The whitespace that is trimmed from keys and lines. It includes the no-break and zero-width spaces that are
     * copied from web pages.
     */
    private static final Pattern PADDING =
            Pattern.compile("^[\\p{Cc}\\p{Cf}\\p{Z}]+|(?<![\\p{Cc}\\p{Cf}\\p{Z}])[\\p{Cc}\\p{Cf}\\p{Z}]++$");

    /** Characters that stay in a value, although they are invisible or easily mistaken for others. */
    private static final Pattern DECEPTIVE =
            Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Z}\\u2018\\u2019\\u201C\\u201D&&[^ \\t]]");

    private static final int MAX_SHOWN = 80;

    /** One {@code key = value} line, with its location. */
    record Entry(String where, String key, String value) {}

    private final Map<String, String> variables;
    private final Problems problems;

    /** Creates a reader that replaces {@code $(NAME)} with the variable of that name. */
    ConfFile(Map<String, String> variables, Problems problems) {
        this.variables = variables;
        this.problems = problems;
    }

    /**
     * The files to read for a path: the file itself and then the {@code .conf} files in {@code conf.d} beside it, or
     * the {@code .conf} files of a directory. As in RabbitMQ, the path may omit the extension. A directory's files are
     * sorted by name.
     */
    List<Path> files(Path path) {
        if (Files.isDirectory(path)) {
            return in(path);
        }
        Path file = Stream.of("", EXTENSION, ".config")
                .map(extension -> path.resolveSibling(path.getFileName() + extension))
                .filter(Files::exists)
                .findFirst()
                .orElse(path);
        List<Path> all = new ArrayList<>(List.of(file));
        Path more = file.resolveSibling(MORE);
        if (Files.isDirectory(more)) {
            all.addAll(in(more));
        }
        return all;
    }

    /** The directory in which RabbitMQ's other configuration files would be, for a path given to {@link #files}. */
    static Path directoryOf(Path path) {
        return Files.isDirectory(path) && !path.endsWith(MORE) ? path : path.resolveSibling("");
    }

    private List<Path> in(Path directory) {
        List<Path> all = new ArrayList<>();
        try (DirectoryStream<Path> found = Files.newDirectoryStream(directory, "*" + EXTENSION)) {
            found.forEach(all::add);
        } catch (IOException e) {
            problems.error("cannot read the configuration directory " + directory + ": " + e.getMessage());
        }
        Collections.sort(all);
        return all;
    }

    /** Passes each entry of a file to the consumer, and records syntax errors as problems. */
    void read(Path file, Consumer<Entry> then) {
        List<TextFile.Line> lines;
        try {
            lines = TextFile.read(file).lines();
        } catch (NoSuchFileException e) {
            problems.error("configuration file " + file + " not found");
            return;
        } catch (IOException e) {
            problems.error("cannot read the configuration file " + file + ": " + TextFile.reason(e));
            return;
        }
        if (ErlangSettings.isDocument(lines)) {
            problems.error(file + " is in Erlang's term format: rewrite its settings as lines of key = value, or put it"
                    + " beside the configuration file as advanced.config");
            return;
        }
        String previous = "";
        for (TextFile.Line line : lines) {
            read(file + ":" + line.number(), line, previous, then);
            previous = line.text();
        }
    }

    private void read(String where, TextFile.Line line, String previous, Consumer<Entry> then) {
        String text = unpadded(line.text());
        if (text.isEmpty() || text.startsWith("#")) {
            return;
        } else if (text.indexOf('=') <= 0) {
            problems.error(where + ": " + shown(text, previous) + " is not of the form key = value");
            return;
        }
        String[] keyAndRest = line.text().split("=", 2);
        String key = unpadded(keyAndRest[0]);
        String written = value(keyAndRest[1]);
        if (TextFile.hasUndecodable(key + written)) {
            problems.error(where + ": this line " + TextFile.NOT_UTF_8);
            return;
        }
        warnIfDeceptive(where + ": the value of " + Secrets.hidden(key), written);
        String value = filled(where + ": " + Secrets.hidden(key), written);
        if (value != null) {
            then.accept(new Entry(where, key, value));
        }
    }

    private void warnIfDeceptive(String what, String value) {
        Matcher deceptive = DECEPTIVE.matcher(value);
        if (deceptive.find()) {
            int character = deceptive.group().codePointAt(0);
            String name = String.valueOf(Character.getName(character)).toLowerCase(Locale.ROOT);
            problems.warning(String.format(
                    Locale.ROOT,
                    "%s contains U+%04X (%s), which counts as part of it: retype the line if that is not intended",
                    what,
                    character,
                    name));
        } else if (value.length() > 1 && value.startsWith("\"") && value.endsWith("\"")) {
            problems.warning(what + " is in double quotes, which count as part of it: only single quotes are removed");
        }
    }

    private static String unpadded(String text) {
        return PADDING.matcher(text).replaceAll("");
    }

    /** Quotes a malformed line for its error message, unless it may hold a secret or continue the previous line's. */
    private static String shown(String line, String previous) {
        if (Secrets.isNamedIn(line) || Secrets.isNamedIn(previous)) {
            return "this line";
        }
        String text = Secrets.withoutCredentials(line);
        return "'" + TextFile.visible(text.length() <= MAX_SHOWN ? text : text.substring(0, MAX_SHOWN) + "…") + "'";
    }

    /** Removes a trailing comment and single quotes from a value. Double quotes stay. */
    private static String value(String text) {
        String value = text.trim();
        if (value.length() >= 2 && value.startsWith("'") && value.indexOf('\'', 1) > 0) {
            return value.substring(1, value.indexOf('\'', 1));
        }
        return COMMENT.split(value, 2)[0].trim();
    }

    /** Substitutes the variables in a value; null if one is undefined. */
    private @Nullable String filled(String where, String value) {
        StringBuilder filled = new StringBuilder();
        Matcher found = VARIABLE.matcher(value);
        while (found.find()) {
            String variable = variables.get(found.group(1));
            if (variable == null) {
                problems.error(where + ": environment variable " + found.group(1) + " is not set");
                return null;
            }
            found.appendReplacement(filled, Matcher.quoteReplacement(variable));
        }
        return found.appendTail(filled).toString();
    }
}

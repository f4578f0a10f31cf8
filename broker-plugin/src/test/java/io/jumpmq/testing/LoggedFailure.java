package io.jumpmq.testing;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A log entry that is an error, or has an exception.
 *
 * @param subject the first line of the exception's root cause, or else the entry's message
 * @param text the whole entry, with its stack trace
 */
record LoggedFailure(String subject, String text) {
    private static final Pattern ENTRY =
            Pattern.compile("\\d{4}-\\d\\d-\\d\\d \\S+ (ERROR|WARN|INFO|DEBUG) .*|Exception in thread .*");
    private static final Pattern ERROR = Pattern.compile("\\S+ \\S+ ERROR .*|Exception in thread .*");
    private static final String CAUSE = "Caused by: ";

    static Optional<LoggedFailure> of(ILoggingEvent event) {
        String line = event.getLevel() + " " + event.getLoggerName() + " " + event.getFormattedMessage();
        var cause = event.getThrowableProxy();
        if (cause == null) {
            return event.getLevel().equals(Level.ERROR) ? Optional.of(new LoggedFailure(line, line)) : Optional.empty();
        }
        String text = line + "\n" + ThrowableProxyUtil.asString(cause);
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        String message = cause.getMessage() == null ? "" : ": " + cause.getMessage();
        return Optional.of(new LoggedFailure(cause.getClassName() + message, text));
    }

    /** The failures in the output of a process that writes the plain log format. */
    static List<LoggedFailure> in(List<String> lines) {
        List<LoggedFailure> failures = new ArrayList<>();
        int start = 0;
        for (int end = 1; end <= lines.size(); end++) {
            if (end == lines.size() || ENTRY.matcher(lines.get(end)).matches()) {
                of(lines.subList(start, end)).ifPresent(failures::add);
                start = end;
            }
        }
        return failures;
    }

    /** Reads an entry's first line and whatever the process printed before the next entry. */
    private static Optional<LoggedFailure> of(List<String> entry) {
        String exception = null;
        for (int i = 1; i < entry.size(); i++) {
            if (entry.get(i).startsWith(CAUSE)) {
                exception = entry.get(i).substring(CAUSE.length());
            } else if (exception == null && entry.get(i).startsWith("\tat ")) {
                exception = entry.get(i - 1);
            }
        }
        return exception == null && !ERROR.matcher(entry.get(0)).matches()
                ? Optional.empty()
                : Optional.of(
                        new LoggedFailure(exception == null ? entry.get(0) : exception, String.join("\n", entry)));
    }
}

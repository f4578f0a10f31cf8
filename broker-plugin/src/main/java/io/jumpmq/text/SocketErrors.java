package io.jumpmq.text;

import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Describes socket failures without the system call and the error number that Netty's native transport adds. */
public final class SocketErrors {
    private static final Pattern NATIVE = Pattern.compile("\\w+\\(\\.\\.\\) failed(?: with error\\(-?\\d+\\))?: (.+)");

    private SocketErrors() {}

    /** Returns the cause in plain words, such as "connection reset by peer". */
    public static String reason(Throwable failure) {
        String message = Objects.requireNonNullElse(failure.getMessage(), failure.toString());
        Matcher matcher = NATIVE.matcher(message);
        return matcher.matches() ? matcher.group(1).toLowerCase(Locale.ROOT) : message;
    }
}

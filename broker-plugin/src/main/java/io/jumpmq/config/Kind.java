package io.jumpmq.config;

import io.jumpmq.security.NamePattern;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The type of a setting's value, with its parser and its printer.
 *
 * @param allowed completes the sentence "it must be …"
 */
record Kind<T>(String allowed, Function<String, T> parser, Function<T, String> printer) {
    private static final Pattern BYTES = Pattern.compile("(\\d{1,18})\\s*([kKmMgGtT]i?)?[bB]?");

    /**
     * Parses a value.
     *
     * @throws IllegalArgumentException if it is invalid; the message names the allowed values
     */
    T parse(String text) {
        try {
            return parser.apply(text);
        } catch (RuntimeException e) {
            throw new IllegalArgumentException("it must be " + allowed, e);
        }
    }

    String print(T value) {
        return printer.apply(value);
    }

    static Kind<Integer> wholeNumber(int min, int max) {
        return new Kind<>(
                "a whole number from " + min + " to " + max,
                text -> (int) within(Long.parseLong(text), min, max),
                String::valueOf);
    }

    /**
     * A whole number that serves as a limit. A value above {@code max} is lowered to it instead of being refused,
     * because configuration files use very large numbers to mean "unlimited".
     */
    static Kind<Integer> bound(int min, int max) {
        return new Kind<>(
                "a whole number from " + min + " (capped at " + max + ")",
                text -> (int) capped(text, min, max),
                String::valueOf);
    }

    /** As {@link #bound}, but {@code infinity} also means the maximum. */
    static Kind<Integer> boundOrInfinity(int min, int max) {
        Kind<Integer> number = bound(min, max);
        return new Kind<>(
                number.allowed + ", or infinity",
                text -> text.equals("infinity") ? max : number.parse(text),
                String::valueOf);
    }

    /** As {@link #timeout(long)}, with a maximum of 24 days. */
    static Kind<Integer> timeout() {
        Kind<Long> timeout = timeout(Integer.MAX_VALUE);
        return new Kind<>(timeout.allowed, text -> timeout.parse(text).intValue(), String::valueOf);
    }

    /** A timeout in milliseconds, capped like a {@link #bound}. 0, or a word such as {@code infinity}, disables it. */
    static Kind<Long> timeout(long max) {
        return new Kind<>(
                "a whole number from 0 (capped at " + max + "), or one of undefined, false, infinity",
                text -> switch (text) {
                    case "undefined", "false", "infinity" -> 0L;
                    default -> capped(text, 0, max);
                },
                String::valueOf);
    }

    private static long capped(String text, long min, long max) {
        return within(new BigInteger(text).min(BigInteger.valueOf(max)).longValueExact(), min, max);
    }

    /** Whether the text is a whole number that was capped to this smaller value. */
    static boolean wasCapped(String text, Object value) {
        return (value instanceof Integer || value instanceof Long)
                && text.matches("\\d+")
                && new BigInteger(text).compareTo(BigInteger.valueOf(((Number) value).longValue())) > 0;
    }

    /** Bytes, with the units of rabbitmq.conf: kB, MB, GB are powers of 1000; kiB, MiB, GiB and k, M, G of 1024. */
    static Kind<Long> bytes(long min, long max) {
        return new Kind<>(
                "a size from " + size(min) + " to " + size(max) + ", such as 64MB or 67108864",
                text -> within(sizeOf(text), min, max),
                Kind::size);
    }

    static Kind<Double> decimal(double min, double max) {
        return new Kind<>(
                "a number from " + plain(min) + " to " + plain(max),
                text -> {
                    double number = Double.parseDouble(text);
                    if (!(number >= min && number <= max)) {
                        throw new IllegalArgumentException(text);
                    }
                    return number;
                },
                Kind::plain);
    }

    static Kind<Boolean> truth() {
        return new Kind<>(
                "true or false",
                text -> switch (text) {
                    case "true", "on", "yes" -> true;
                    case "false", "off", "no" -> false;
                    default -> throw new IllegalArgumentException(text);
                },
                String::valueOf);
    }

    static Kind<String> text(String what) {
        return new Kind<>(
                what,
                text -> {
                    if (text.isEmpty()) {
                        throw new IllegalArgumentException(text);
                    }
                    return text;
                },
                text -> text);
    }

    static Kind<String> textOrEmpty(String what) {
        return new Kind<>(what, text -> text, text -> text);
    }

    static Kind<String> pattern() {
        return new Kind<>("a regular expression", text -> NamePattern.of(text).text(), text -> text);
    }

    static Kind<String> choice(String... words) {
        List<String> allowed = List.of(words);
        return new Kind<>(
                (words.length == 1 ? "" : "one of ") + String.join(", ", allowed),
                text -> {
                    if (!allowed.contains(text)) {
                        throw new IllegalArgumentException(text);
                    }
                    return text;
                },
                text -> text);
    }

    /** A log level by RabbitMQ's names. A level that JumpMQ lacks maps to the nearest one. */
    static Kind<String> level() {
        return new Kind<>(
                "one of debug, info, warning, error, none",
                text -> switch (text) {
                    case "debug", "info", "warning", "error", "none" -> text;
                    case "notice" -> "info";
                    case "critical", "alert", "emergency" -> "error";
                    default -> throw new IllegalArgumentException(text);
                },
                text -> text);
    }

    static Kind<String> nodeName() {
        return matching("a name such as jumpmq or jumpmq@host", "[\\w.-]+(@[\\w.:-]+)?");
    }

    /** A URL path prefix, which may be empty. A trailing slash is removed. */
    static Kind<String> path() {
        Kind<String> path = matching("a path such as /jumpmq", "((/[\\w.~-]+)*)/?");
        return new Kind<>(path.allowed, text -> path.parse(text).replaceFirst("/$", ""), text -> text);
    }

    static Kind<String> origin() {
        return matching("an origin such as https://dashboard.example, or *", "\\*|https?://[^/\\s]+");
    }

    static Kind<String> rabbitMqVersion() {
        return matching("a version from 3.0.0, such as 4.2.0", "[3-9]\\.\\d{1,3}\\.\\d{1,3}");
    }

    static Kind<String> rotation() {
        return matching("one of $H…, $D…, $W…, $M…, or empty", "(\\$[HDWM][0-9DHM$]*)?");
    }

    private static Kind<String> matching(String what, String pattern) {
        return new Kind<>(
                what,
                text -> {
                    if (!text.matches(pattern)) {
                        throw new IllegalArgumentException(text);
                    }
                    return text;
                },
                text -> text);
    }

    /** A port, optionally preceded by an address, or {@code none}. */
    static Kind<Address> address() {
        return new Kind<>(
                "a port from 0 to 65535, or an address and a port such as 127.0.0.1:5672 or [::1]:5672, or none",
                Address::parse,
                Address::toString);
    }

    private static long within(long number, long min, long max) {
        if (number < min || number > max) {
            throw new IllegalArgumentException(String.valueOf(number));
        }
        return number;
    }

    private static long sizeOf(String text) {
        Matcher matcher = BYTES.matcher(text.trim());
        if (!matcher.matches()) {
            throw new IllegalArgumentException(text);
        }
        String unit = matcher.group(2) == null ? "" : matcher.group(2).toLowerCase(Locale.ROOT);
        boolean decimal = text.trim().toLowerCase(Locale.ROOT).endsWith("b") && unit.length() == 1;
        int power = unit.isEmpty() ? 0 : "kmgt".indexOf(unit.charAt(0)) + 1;
        return new BigDecimal(matcher.group(1))
                .multiply(BigDecimal.valueOf(decimal ? 1000 : 1024).pow(power))
                .longValueExact();
    }

    private static String size(long bytes) {
        String[] units = {"", "kiB", "MiB", "GiB", "TiB"};
        int unit = 0;
        long value = bytes;
        while (value != 0 && value % 1024 == 0 && unit < units.length - 1) {
            value /= 1024;
            unit++;
        }
        return value + units[unit];
    }

    private static String plain(double number) {
        return BigDecimal.valueOf(number).stripTrailingZeros().toPlainString();
    }
}

package io.jumpmq.broker.catalog;

import io.jumpmq.broker.queue.settings.Rate;
import io.jumpmq.value.LongString;
import io.jumpmq.value.ShortString;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The values that a {@link QueueSetting} accepts, and the errors for others. Where RabbitMQ has the setting, the errors
 * are those of RabbitMQ 3.10.
 *
 * @param kind the type in which tools send a value
 * @param expected describes the values
 * @param parser gives a {@link String}, {@link Long}, {@link Double} or {@link Boolean}, or null for an invalid value
 * @param argumentFault says why a value is invalid as an argument, or gives null. It may refuse more than the parser
 * @param policyFault says, given the key, why a policy cannot have a value that the parser refuses
 */
public record SettingValues(
        Kind kind,
        String expected,
        Function<@Nullable Object, @Nullable Object> parser,
        Function<@Nullable Object, @Nullable String> argumentFault,
        BiFunction<String, @Nullable Object, String> policyFault) {
    public enum Kind {
        TEXT,
        NUMBER,
        BOOLEAN
    }

    /** Ten years, which is RabbitMQ's limit for durations. */
    static final long MAX_MILLIS = 315_360_000_000L;

    /** The highest limit on a number of messages. */
    static final int MAX_MESSAGES = 1_000_000_000;

    private static final Pattern INTEGER = Pattern.compile("[0-9]{1,18}");
    private static final Pattern DECIMAL = Pattern.compile("[0-9]{1,18}(\\.[0-9]{1,18})?");
    private static final String NAME = "name of 1 to " + ShortString.MAX_BYTES + " bytes";

    static final SettingValues TRUTH = new SettingValues(
            Kind.BOOLEAN,
            "true or false",
            given -> given instanceof Boolean ? given : null,
            given -> given instanceof Boolean ? null : wrongType(given),
            notValid("truth value"));

    static final SettingValues DELIVERY_LIMITS = new SettingValues(
            Kind.NUMBER,
            "an integer; a negative one means no limit",
            given -> given == null ? null : integer(TextValues.parse(given)),
            given -> integer(given) == null ? whyNoInteger(given) : null,
            notValid("delivery limit"));

    static final SettingValues PRIORITIES = integers(
            0,
            255,
            "priority",
            Long.MAX_VALUE,
            number -> number < 0 ? "{value_negative," + number + "}" : "{max_value_exceeded," + number + "}");

    static final SettingValues HEADER_NAMES =
            texts("a header " + NAME, "header", SettingValues::isName, text -> "expected a header " + NAME);

    static final SettingValues ROUTING_KEYS = texts(
                    "a routing key of up to " + ShortString.MAX_BYTES + " bytes",
                    "",
                    ShortString::fits,
                    text -> "{max_bytes_exceeded," + ShortString.MAX_BYTES + "}")
            .withPolicyFault((key, given) -> given instanceof String
                    ? "a dead letter routing key must not be longer than " + ShortString.MAX_BYTES + " bytes"
                    : given + " is not a valid dead letter routing key");

    /** Earlier releases stored any value, so {@link GroupSize} checks the new ones. */
    static final SettingValues GROUP_SIZES = new SettingValues(
            Kind.NUMBER,
            "an integer of at least 1",
            SettingValues::storable,
            given -> null,
            (key, given) -> given + " is not a valid value for " + key);

    // The options accept numbers and booleans as text, and numbers as names.
    static final SettingValues OPTION_TRUTH =
            option(Kind.BOOLEAN, "true or false", Map.<String, Object>of("true", true, "false", false)::get);
    static final SettingValues OPTION_NAMES = option(Kind.TEXT, "a " + NAME, text -> isName(text) ? text : null);
    static final SettingValues OPTION_RATES =
            option(Kind.TEXT, Rate.EXPECTED, text -> Objects.toString(Rate.parse(text), null));

    static SettingValues optionWords(List<String> words) {
        return option(Kind.TEXT, oneOf(words), text -> words.contains(text) ? text : null);
    }

    static SettingValues optionIntegers(long min, long max) {
        return option(
                Kind.NUMBER,
                range("an integer", min, max),
                text -> isWithin(INTEGER, text, min, max) ? Long.valueOf(text) : null);
    }

    static SettingValues optionDecimals(long min, long max) {
        return option(
                Kind.NUMBER,
                range("a number", min, max),
                text -> isWithin(DECIMAL, text, min, max) ? Double.valueOf(text) : null);
    }

    private static SettingValues option(Kind kind, String expected, Function<String, @Nullable Object> ofText) {
        Function<@Nullable Object, @Nullable Object> parser = given -> {
            boolean isTextOrNumber = text(given) != null || given instanceof Number;
            Object value = isTextOrNumber || given instanceof Boolean ? ofText.apply(String.valueOf(given)) : null;
            return isTextOrNumber || value instanceof Boolean ? value : null;
        };
        Function<@Nullable Object, String> why =
                given -> "expected " + expected + ", got " + (given instanceof byte[] ? "a byte array" : given);
        return new SettingValues(
                kind,
                expected,
                parser,
                given -> parser.apply(given) == null ? why.apply(given) : null,
                (key, given) -> "invalid " + key + ": " + why.apply(given));
    }

    /** One of RabbitMQ's limits, for which a policy has no maximum. */
    static SettingValues limits(long min, long max, String called) {
        return integers(
                min,
                max,
                called,
                Long.MAX_VALUE,
                number -> "{" + (number < 0 ? "value_negative" : number == 0 ? "value_zero" : "value_too_large") + ","
                        + number + "}");
    }

    static SettingValues integers(long min, long max, String called) {
        String expected = "expected " + min + " to " + max;
        return integers(min, max, called + ": " + expected, max, number -> expected + ", got " + number);
    }

    private static SettingValues integers(
            long min, long max, String called, long maxOfPolicy, LongFunction<String> outOfRange) {
        return new SettingValues(
                Kind.NUMBER,
                max == Long.MAX_VALUE ? "an integer of at least " + min : range("an integer", min, max),
                given -> {
                    Long number = integer(given);
                    return number != null && number >= min && number <= maxOfPolicy ? number : null;
                },
                given -> {
                    Long number = integer(given);
                    return number == null
                            ? whyNoInteger(given)
                            : number < min || number > max ? outOfRange.apply(number) : null;
                },
                notValid(called));
    }

    static SettingValues texts(String expected, String called) {
        return texts(expected, called, text -> true, text -> "");
    }

    static SettingValues words(List<String> words, String called, UnaryOperator<String> refusal) {
        return texts(oneOf(words), called, words::contains, refusal);
    }

    private static SettingValues texts(
            String expected, String called, Predicate<String> isValid, UnaryOperator<String> refusal) {
        return new SettingValues(
                Kind.TEXT,
                expected,
                given -> Optional.ofNullable(text(given)).filter(isValid).orElse(null),
                given -> {
                    String text = text(given);
                    return text == null ? wrongType(given) : isValid.test(text) ? null : refusal.apply(text);
                },
                notValid(called));
    }

    /** The same values, but a policy may have any text. */
    SettingValues withAnyTextInPolicies() {
        return new SettingValues(kind, expected, SettingValues::text, argumentFault, policyFault);
    }

    /** The same values, but an argument may have any. */
    SettingValues withAnyArgument() {
        return new SettingValues(kind, expected, parser, given -> null, policyFault);
    }

    private SettingValues withPolicyFault(BiFunction<String, @Nullable Object, String> fault) {
        return new SettingValues(kind, expected, parser, argumentFault, fault);
    }

    /** A value as a policy keeps it; null if a policy cannot have its type. */
    static @Nullable Object storable(@Nullable Object given) {
        return given instanceof String || given instanceof Boolean || given instanceof Double ? given : integer(given);
    }

    static String whyNoInteger(@Nullable Object given) {
        return "\"expected integer, got " + Inequivalence.typeOf(given) + "\"";
    }

    static String wrongType(@Nullable Object given) {
        return "{unacceptable_type," + Inequivalence.typeOf(given) + "}";
    }

    static String oneOf(List<String> words) {
        return "one of " + String.join(", ", words);
    }

    private static BiFunction<String, @Nullable Object, String> notValid(String called) {
        return (key, given) -> given + " is not a valid " + called;
    }

    private static String range(String kind, long min, long max) {
        return kind + " from " + min + " to " + max;
    }

    private static @Nullable Long integer(@Nullable Object given) {
        return given instanceof Number number && Inequivalence.isInteger(given) ? number.longValue() : null;
    }

    private static @Nullable String text(@Nullable Object given) {
        return given instanceof String || given instanceof LongString ? given.toString() : null;
    }

    private static boolean isName(String text) {
        return !text.isEmpty() && ShortString.fits(text);
    }

    private static boolean isWithin(Pattern form, String text, long min, long max) {
        return form.matcher(text).matches() && Double.parseDouble(text) >= min && Double.parseDouble(text) <= max;
    }
}

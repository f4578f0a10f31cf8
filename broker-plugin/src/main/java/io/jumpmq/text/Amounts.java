package io.jumpmq.text;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Locale;

/** Writes numbers, shares, times and plurals for people to read. The text is the same in every locale. */
public final class Amounts {
    private static final double MEBIBYTE = 1 << 20;

    private Amounts() {}

    /** Such as "2,000". */
    public static String count(long number) {
        return String.format(Locale.ROOT, "%,d", number);
    }

    /** A number with its noun, such as "1 key" or "2,000 keys". */
    public static String counted(long number, String noun) {
        return count(number) + " " + plural(number, noun);
    }

    /** The form of a regular noun that follows this number, such as "key", "keys" or "policies". */
    public static String plural(long number, String noun) {
        return number == 1 ? noun : noun.replaceFirst("(?<=[^aeiou])y$", "ie") + "s";
    }

    /** A share such as "12.5%", with more digits if it would otherwise look like 0. */
    public static String percent(double share) {
        return String.format(Locale.ROOT, share > 0 && share < 0.0005 ? "%.4f%%" : "%.1f%%", 100 * share);
    }

    /** The same with a space, such as "12.5 %", as questions and demonstrations have it. */
    public static String spacedPercent(double share) {
        return percent(share).replace("%", " %");
    }

    /** Such as "1,024.5 MiB". */
    public static String mebibytes(long bytes) {
        return String.format(Locale.ROOT, "%,.1f MiB", bytes / MEBIBYTE);
    }

    /** Such as "2.5 s". */
    public static String seconds(long millis) {
        return String.format(Locale.ROOT, "%.1f s", millis / 1_000.0);
    }

    /** Such as "2 s", rounded down. */
    public static String wholeSeconds(long millis) {
        return millis / 1_000 + " s";
    }

    /** The two largest units of a duration, such as "3 h 20 min", "1 min 5 s" or "5 s". */
    public static String duration(long millis) {
        Duration length = Duration.ofMillis(millis);
        if (length.toHours() > 0) {
            return length.toHours() + " h " + length.toMinutesPart() + " min";
        }
        return (length.toMinutes() > 0 ? length.toMinutes() + " min " : "") + length.toSecondsPart() + " s";
    }

    /** Milliseconds since 1970 as a time in UTC, such as "2026-01-05T17:46:29Z". */
    public static String time(long millis) {
        return Instant.ofEpochMilli(millis).truncatedTo(ChronoUnit.SECONDS).toString();
    }
}

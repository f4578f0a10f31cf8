package io.jumpmq.broker.queue.settings;

import java.util.Comparator;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A number of deliveries in a second, a minute or an hour. Its text is {@code 50/s}, {@code 600/m} or {@code 1000/h}. */
public record Rate(long count, long periodMillis) {
    public static final long MAX_COUNT = 1_000_000_000;

    /** Describes the texts that {@link #parse} accepts, for error messages. */
    public static final String EXPECTED = "a rate such as 50/s, 600/m or 1000/h, with a count from 1 to " + MAX_COUNT;

    /** The slower rate comes first. */
    public static final Comparator<Rate> ORDER =
            (a, b) -> Long.compare(a.count * b.periodMillis, b.count * a.periodMillis);

    private static final Pattern FORM = Pattern.compile("([0-9]{1,18})/([smh])");
    private static final Map<String, Long> PERIODS = Map.of("s", 1_000L, "m", 60_000L, "h", 3_600_000L);

    /** Returns the rate that a text gives; null if it is not {@linkplain #EXPECTED valid}. */
    public static @Nullable Rate parse(String text) {
        Matcher parts = FORM.matcher(text);
        long count = parts.matches() ? Long.parseLong(parts.group(1)) : 0;
        return count < 1 || count > MAX_COUNT ? null : new Rate(count, PERIODS.getOrDefault(parts.group(2), 0L));
    }

    /** The text that {@link #parse} reads. */
    @Override
    public String toString() {
        return count + (periodMillis == 1_000 ? "/s" : periodMillis == 60_000 ? "/m" : "/h");
    }
}

package io.jumpmq.app.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/**
 * The plain log format: local time, level, the last part of the logger's name, the message on one line, and any stack
 * trace. Every connection logs two lines, so this avoids the regular expressions that a pattern layout would need.
 */
final class TextLines extends LogLines {
    private static final String LINE_AND_PARAGRAPH_SEPARATORS = "\u2028\u2029";

    private static final DateTimeFormatter SECOND =
            DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.", Locale.ROOT).withZone(ZoneId.systemDefault());

    private record Second(long sinceEpoch, String text) {}

    private volatile Second latest = new Second(Long.MIN_VALUE, "");

    @Override
    String format(ILoggingEvent event) {
        return line(event) + System.lineSeparator() + trace(event);
    }

    /** An event's first line, without a line separator. */
    private String line(ILoggingEvent event) {
        String level = event.getLevel().toString();
        String logger = event.getLoggerName();
        return time(event.getTimeStamp()) + " " + level + (level.length() < 5 ? "  " : " ")
                + logger.substring(logger.lastIndexOf('.') + 1) + " "
                + oneLine(String.valueOf(event.getFormattedMessage()));
    }

    private String time(long millis) {
        long sinceEpoch = Math.floorDiv(millis, 1000);
        Second second = latest;
        if (second.sinceEpoch != sinceEpoch) {
            second = new Second(sinceEpoch, SECOND.format(Instant.ofEpochSecond(sinceEpoch)));
            latest = second;
        }
        return second.text
                + Integer.toString(1000 + Math.floorMod(millis, 1000)).substring(1);
    }

    /**
     * Replaces each run of control characters with a space, so that the name of a user or a queue cannot forge a line.
     */
    private static String oneLine(String message) {
        char[] text = message.toCharArray();
        int length = 0;
        boolean inRun = false;
        for (char c : text) {
            boolean isControl = Character.isISOControl(c) || LINE_AND_PARAGRAPH_SEPARATORS.indexOf(c) >= 0;
            if (!isControl || !inRun) {
                text[length++] = isControl ? ' ' : c;
            }
            inRun = isControl;
        }
        return new String(text, 0, length);
    }
}

package io.jumpmq.app.logging;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.spi.LoggingEvent;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Operators parse the log, so its lines must stay those of the Logback pattern that releases have used. */
class TextLinesTest {
    private static final String PATTERN =
            "%d{yyyy-MM-dd HH:mm:ss.SSS} %-5level %logger{0} %replace(%msg){'[\\p{Cc}\\u2028\\u2029]+', ' '}%n";
    private static final String CHARACTERS = "ab {}%ü€\n\r\t\0\033\177\u0085\u00a0\u2028\u2029";
    private static final List<Level> LEVELS = List.of(Level.TRACE, Level.DEBUG, Level.INFO, Level.WARN, Level.ERROR);
    private static final List<String> LOGGERS = List.of("jumpmq", "jumpmq.connection", "io.netty.channel.Channel");
    private static final long SEED = 7;

    @Test
    void randomEventsAreFormattedExactlyAsByTheLogbackPattern() {
        LoggerContext context = new LoggerContext();
        PatternLayout pattern = new PatternLayout();
        pattern.setContext(context);
        pattern.setPattern(PATTERN);
        pattern.start();
        TextLines lines = new TextLines();
        lines.start();
        Random random = new Random(SEED);
        long millis = 1_800_000_000_000L;

        for (int i = 0; i < 2_000; i++) {
            StringBuilder text = new StringBuilder();
            random.ints(random.nextInt(12), 0, CHARACTERS.length()).forEach(at -> text.append(CHARACTERS.charAt(at)));
            LoggingEvent event = new LoggingEvent(
                    "",
                    context.getLogger(LOGGERS.get(random.nextInt(LOGGERS.size()))),
                    LEVELS.get(random.nextInt(LEVELS.size())),
                    i % 100 == 1 ? null : text.toString(),
                    i % 100 == 0 ? new IllegalStateException("two\nlines", new Exception("cause")) : null,
                    null);
            millis += random.nextInt(900) - 200; // The clock may be set back.
            event.setTimeStamp(millis);

            assertThat(new String(lines.encode(event), UTF_8))
                    .as("seed %d, event %d", SEED, i)
                    .isEqualTo(pattern.doLayout(event));
        }
    }
}

package io.jumpmq.app.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/** The JSON log format, with the fields of RabbitMQ's: {@code time}, {@code level}, {@code msg} and {@code domain}. */
final class JsonLines extends LogLines {
    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern(
                    "uuuu-MM-dd HH:mm:ss.SSSSSSxxx", Locale.ROOT)
            .withZone(ZoneId.systemDefault());

    private final JsonFactory json = new JsonFactory();

    @Override
    String format(ILoggingEvent event) {
        StringWriter line = new StringWriter();
        try (JsonGenerator out = json.createGenerator(line)) {
            out.writeStartObject();
            out.writeStringField("time", TIME.format(Instant.ofEpochMilli(event.getTimeStamp())));
            out.writeStringField(
                    "level",
                    event.getLevel().equals(Level.WARN)
                            ? "warning"
                            : event.getLevel().toString().toLowerCase(Locale.ROOT));
            out.writeStringField("msg", event.getFormattedMessage());
            out.writeStringField("domain", event.getLoggerName());
            out.writeStringField("thread", event.getThreadName());
            if (event.getThrowableProxy() != null) {
                out.writeStringField("exception", trace(event));
            }
            out.writeEndObject();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return line.append('\n').toString();
    }
}

package io.jumpmq.app.logging;

import ch.qos.logback.classic.pattern.ThrowableProxyConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.encoder.EncoderBase;
import io.jumpmq.cli.common.InertWriter;
import java.nio.charset.StandardCharsets;

/** What the log formats share: stack traces, the escaping of control characters, and no header or footer. */
abstract class LogLines extends EncoderBase<ILoggingEvent> {
    private final ThrowableProxyConverter traces = new ThrowableProxyConverter();

    @Override
    public final void start() {
        traces.start();
        super.start();
    }

    /** An event in this format, with its last line separator. */
    abstract String format(ILoggingEvent event);

    /**
     * An event as the log shows it. Clients choose the names in messages and exceptions, so every character that could
     * reorder the text or control a terminal is escaped.
     */
    final String text(ILoggingEvent event) {
        String text = format(event);
        return text.chars().allMatch(c -> c == '\n' || (c >= ' ' && c <= '~')) ? text : InertWriter.escape(text);
    }

    @Override
    public final byte[] encode(ILoggingEvent event) {
        return text(event).getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public final byte[] headerBytes() {
        return new byte[0];
    }

    @Override
    public final byte[] footerBytes() {
        return new byte[0];
    }

    /** The lines of an event's stack trace; empty if it has none. */
    final String trace(ILoggingEvent event) {
        return traces.convert(event);
    }
}

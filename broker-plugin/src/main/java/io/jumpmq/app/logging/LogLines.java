package io.jumpmq.app.logging;

import ch.qos.logback.classic.pattern.ThrowableProxyConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.encoder.EncoderBase;

/** What the log formats share: stack traces, and no header or footer. */
abstract class LogLines extends EncoderBase<ILoggingEvent> {
    private final ThrowableProxyConverter traces = new ThrowableProxyConverter();

    @Override
    public final void start() {
        traces.start();
        super.start();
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

package io.jumpmq.app.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.util.ArrayDeque;
import java.util.List;

/** Keeps the last few hundred log lines for the node's web page, in less than a megabyte. */
public final class RecentLog extends AppenderBase<ILoggingEvent> {
    static final int MAX_LINES = 300;
    static final int MAX_LINE = 1_000;

    private final TextLines format = new TextLines();
    private final ArrayDeque<String> lines = new ArrayDeque<>();

    @Override
    public void start() {
        format.start();
        super.start();
    }

    @Override
    protected void append(ILoggingEvent event) {
        format.text(event).lines().filter(line -> !line.isEmpty()).forEach(this::keep);
    }

    private void keep(String line) {
        synchronized (lines) {
            if (lines.size() == MAX_LINES) {
                lines.remove();
            }
            lines.add(line.length() <= MAX_LINE ? line : line.substring(0, MAX_LINE) + "…");
        }
    }

    /** The lines that are kept, the oldest first. */
    public List<String> lines() {
        synchronized (lines) {
            return List.copyOf(lines);
        }
    }
}

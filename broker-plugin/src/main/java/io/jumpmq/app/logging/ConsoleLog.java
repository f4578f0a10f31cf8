package io.jumpmq.app.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import java.util.List;
import org.slf4j.LoggerFactory;

/**
 * Sends the process's log to standard error. It is configured in code: a Logback file in the jar would affect
 * applications that embed JumpMQ, and parsing one would slow down the start.
 */
public final class ConsoleLog {
    private static final List<String> LIBRARIES = List.of("io.netty", "io.undertow", "org.jboss", "org.xnio");

    private ConsoleLog() {}

    /**
     * Configures the log, unless the property {@code logback.configurationFile} is set. Call it once, before anything
     * is logged.
     */
    public static void open() {
        if (System.getProperty("logback.configurationFile") != null) {
            return;
        }
        LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
        context.reset();
        TextLines encoder = new TextLines();
        encoder.start();
        ConsoleAppender<ILoggingEvent> console = new ConsoleAppender<>();
        console.setContext(context);
        console.setTarget("System.err");
        console.setEncoder(encoder);
        console.start();
        Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        root.addAppender(console);
        root.setLevel(Level.INFO);
        LIBRARIES.forEach(library -> context.getLogger(library).setLevel(Level.WARN));
        context.getLogger("io.microraft").setLevel(Level.ERROR); // MicroRaft warns about every late vote.
        // MicroRaft logs an error when it retries a leadership transfer that has already ended.
        context.getLogger("io.microraft.impl.task.TransferLeadershipTask").setLevel(Level.OFF);
    }

    /** Sets the lowest level that is logged. */
    public static void limit(Level level) {
        ((Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME)).setLevel(level);
    }
}

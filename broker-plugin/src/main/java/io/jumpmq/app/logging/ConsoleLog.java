package io.jumpmq.app.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import java.util.List;
import org.slf4j.LoggerFactory;

/**
 * What the process has to say to its operator, on standard error. Set up in code: a file within the jar would reach into
 * applications that embed JumpMQ, and reading it takes longer than all that it says.
 */
public final class ConsoleLog {
    private static final List<String> LIBRARIES = List.of("io.netty", "io.undertow", "org.jboss", "org.xnio");

    private ConsoleLog() {}

    /** To be called once, before anything is logged. Logback's own property for a configuration file wins. */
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
        context.getLogger("io.microraft").setLevel(Level.ERROR); // It warns of each vote that comes late.
    }

    /** Logs no less than this from now on. */
    public static void limit(Level level) {
        ((Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME)).setLevel(level);
    }
}

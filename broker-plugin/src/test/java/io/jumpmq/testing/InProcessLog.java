package io.jumpmq.testing;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggerContextListener;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/** Collects the failures that brokers log in the tests' own JVM, and the exceptions that end a thread. Thread-safe. */
final class InProcessLog extends UnsynchronizedAppenderBase<ILoggingEvent> implements LoggerContextListener {
    /** The clients that tests use. Their errors are not the broker's. */
    private static final List<String> CLIENTS =
            List.of("com.rabbitmq.", "org.apache.qpid.jms.", "org.springframework.");

    /** RabbitMQ's AMQP 1.0 client, which no broker uses. When it is closed, it interrupts its own tasks, and those throw. */
    private static final String AMQP_10_CLIENT = "com.rabbitmq.client.amqp.";

    private final Queue<LoggedFailure> failures = new ConcurrentLinkedQueue<>();

    private InProcessLog() {}

    static InProcessLog install() {
        BufferLeaks.detectInThisJvm();
        LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
        InProcessLog log = new InProcessLog();
        context.addListener(log);
        log.onReset(context);
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> LoggerFactory.getLogger(loggerOf(failure))
                .error("Uncaught exception in thread {}", thread.getName(), failure));
        return log;
    }

    /** An exception counts as the client's if its stack has only the client's code and the JDK's. */
    private static String loggerOf(Throwable uncaught) {
        List<String> classes = Stream.of(uncaught.getStackTrace())
                .map(StackTraceElement::getClassName)
                .filter(name -> !name.startsWith("java."))
                .toList();
        boolean isClients = !classes.isEmpty() && classes.stream().allMatch(name -> name.startsWith(AMQP_10_CLIENT));
        return isClients ? classes.get(0) : "threads";
    }

    /** The failures since the last call. */
    List<LoggedFailure> takeFailures() {
        List<LoggedFailure> taken = new ArrayList<>();
        for (LoggedFailure next = failures.poll(); next != null; next = failures.poll()) {
            taken.add(next);
        }
        return taken;
    }

    @Override
    protected void append(ILoggingEvent event) {
        String logger = event.getLoggerName();
        boolean isExcusedLeak = logger.equals(BufferLeaks.LOGGER) && BufferLeaks.isExcused(event.getFormattedMessage());
        if (CLIENTS.stream().noneMatch(logger::startsWith) && !isExcusedLeak) {
            LoggedFailure.of(event).ifPresent(failures::add);
        }
    }

    /** Attaches this appender again, because the command line resets the log when a test runs it. */
    @Override
    public void onReset(LoggerContext context) {
        setContext(context);
        start();
        context.getLogger(Logger.ROOT_LOGGER_NAME).addAppender(this);
    }

    @Override
    public boolean isResetResistant() {
        return true;
    }

    @Override
    public void onStart(LoggerContext context) {}

    @Override
    public void onStop(LoggerContext context) {}

    @Override
    public void onLevelChange(Logger logger, Level level) {}
}

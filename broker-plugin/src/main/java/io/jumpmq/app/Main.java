package io.jumpmq.app;

import ch.qos.logback.classic.Level;
import io.jumpmq.app.logging.ConsoleLog;
import io.jumpmq.cli.JumpMqCommand;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.cli.ctl.CtlCommand;
import io.jumpmq.cli.ctl.QueuesCommand;
import io.jumpmq.cli.demo.DemoCommand;
import io.jumpmq.cli.perf.PerfCommand;
import java.security.Security;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;

/** The jar's only entry point. */
public final class Main {
    private Main() {}

    /** Runs the command line and exits with its code. */
    public static void main(String[] arguments) {
        shortenDnsCache();
        ConsoleLog.open();
        Console console = Console.ofProcess();
        System.exit(run(console, arguments));
    }

    /**
     * Shortens the JVM's DNS cache time, because a restarted node may have a new address, and the JVM would keep the
     * old one for 30 s. Call it early: the JVM reads these properties only at its first lookup.
     */
    private static void shortenDnsCache() {
        Security.setProperty("networkaddress.cache.ttl", "1");
        Security.setProperty("networkaddress.cache.negative.ttl", "1");
    }

    /**
     * The commands that {@link JumpMqCommand} does not add itself, in the order of the help. The suppliers are lambdas,
     * because a method reference would load each command's class at once and slow down every start.
     */
    static Map<String, Supplier<?>> commands(Console console) {
        Map<String, Supplier<?>> commands = new LinkedHashMap<>();
        commands.put("server", () -> new ServerCommand());
        commands.put("router", () -> RouterCommand.commandLine(console));
        commands.put("config", () -> new ConfigCommand(console));
        commands.put("perf", () -> new PerfCommand(console));
        commands.put("ctl", () -> new CtlCommand(console));
        commands.put("queues", () -> QueuesCommand.commandLine(console));
        commands.put("demo", () -> new DemoCommand(console, Main::embedded));
        return commands;
    }

    /**
     * Runs the command and returns its exit code, even after an {@link Error}. Otherwise the broker's threads would
     * keep the process alive, with its ports and its data directory.
     */
    private static int run(Console console, String[] arguments) {
        try {
            return JumpMqCommand.run(console, commands(console), arguments);
        } catch (Error e) {
            console.complain("internal error: " + e);
            e.printStackTrace(console.err());
            return ExitCodes.INTERNAL_ERROR;
        }
    }

    /** Starts a broker for the demo, and logs only warnings, so that connections do not clutter its output. */
    private static DemoCommand.Embedded embedded() {
        ConsoleLog.limit(Level.WARN);
        JumpMq broker = JumpMq.builder().port(0).start();
        return new DemoCommand.Embedded() {
            @Override
            public String uri() {
                return broker.uri();
            }

            @Override
            public void close() {
                broker.close();
            }
        };
    }
}

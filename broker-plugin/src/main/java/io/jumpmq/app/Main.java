package io.jumpmq.app;

import ch.qos.logback.classic.Level;
import io.jumpmq.cli.Console;
import io.jumpmq.cli.DemoCommand;
import io.jumpmq.cli.JumpMqCommand;
import io.jumpmq.cli.ctl.CtlCommand;
import io.jumpmq.cli.ctl.QueuesCommand;
import io.jumpmq.cli.perf.PerfCommand;
import java.security.Security;
import java.util.List;

/** The one entry point of the jar. */
public final class Main {
    private Main() {}

    /** Runs the command line and exits with its code. */
    public static void main(String[] arguments) {
        shortenDnsCache();
        ConsoleLog.open();
        Console console = Console.ofProcess();
        System.exit(run(console, commandsFor(console, arguments), arguments));
    }

    /** Nodes come back at new addresses, and the JVM would remember an old one for 30 s. It reads these once, at its first lookup. */
    private static void shortenDnsCache() {
        Security.setProperty("networkaddress.cache.ttl", "1");
        Security.setProperty("networkaddress.cache.negative.ttl", "1");
    }

    /** A broker would keep the classes of all other commands in memory. */
    private static List<Object> commandsFor(Console console, String[] arguments) {
        return switch (arguments.length == 0 ? "" : arguments[0]) {
            case "server" -> List.of(new ServerCommand());
            case "router" -> List.of(RouterCommand.commandLine(console));
            default -> commands(console);
        };
    }

    /** The commands that {@link JumpMqCommand} does not add itself. */
    static List<Object> commands(Console console) {
        return List.of(
                new ServerCommand(),
                RouterCommand.commandLine(console),
                new ConfigCommand(console),
                new PerfCommand(console),
                new CtlCommand(console),
                QueuesCommand.commandLine(console),
                new DemoCommand(console, Main::embedded));
    }

    /** Whatever goes wrong, the process ends: the broker's threads alone would keep it, its ports and its directory. */
    private static int run(Console console, List<Object> commands, String[] arguments) {
        try {
            return JumpMqCommand.runProcess(console, commands, arguments);
        } catch (Error e) {
            console.complain("internal error: " + e);
            e.printStackTrace(console.err());
            return JumpMqCommand.INTERNAL_ERROR;
        }
    }

    /** A broker for the demo, which does not want to read of each connection. */
    private static DemoCommand.Embedded embedded() {
        ConsoleLog.limit(Level.WARN);
        JumpMq broker = JumpMq.builder().host("127.0.0.1").port(0).start();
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

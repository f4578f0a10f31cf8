package io.jumpmq.app;

import static io.jumpmq.text.Amounts.counted;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.jumpmq.app.startup.StartReport;
import io.jumpmq.cli.common.Console;
import io.jumpmq.cli.common.ExitCodes;
import io.jumpmq.config.SampleFile;
import io.jumpmq.config.Settings;
import io.jumpmq.text.TextFile;
import java.nio.file.Path;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * {@code jumpmq config}, which prints all settings as a template for a configuration file, and {@code jumpmq config
 * check}.
 */
@Command(
        name = "config",
        description = "Prints a configuration file with every setting explained, commented out.",
        mixinStandardHelpOptions = true)
final class ConfigCommand implements Callable<Integer> {
    private final Console console;

    ConfigCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        console.print(SampleFile.text());
        return 0;
    }

    @Command(
            name = "check",
            description = {
                "Checks a configuration as 'jumpmq server --config FILE' would read it, and reports all problems at once.",
                "The check covers conf.d, the environment, and the certificates, secrets, plugins and definitions that the file names."
                        + " It checks the definitions as if a new node were loading them. It opens no port and writes no file."
            },
            mixinStandardHelpOptions = true,
            exitCodeListHeading = "%nExit codes:%n",
            exitCodeList = {"0:no errors; there may be warnings", "2:the server would not start"})
    int check(
            @Parameters(
                            paramLabel = "FILE",
                            description = "A configuration file, or a directory of configuration files.")
                    Path file) {
        Map<String, String> environment = System.getenv();
        Settings settings = ProcessOptions.sources(file, environment).buildLeniently();
        Set<String> warnings = new LinkedHashSet<>(settings.warnings());
        List<String> errors = run(new ConfigCheck(settings, environment)::errors, warnings);
        print("error", errors);
        print("warning", warnings);
        print("note", settings.notes());
        print(
                "note",
                settings.ignored().stream().map(key -> key + " has no effect").toList());
        console.print(file + (errors.isEmpty() ? " is valid: " : " is not valid: ") + counted(errors.size(), "error")
                + ", " + counted(warnings.size(), "warning") + "\n");
        return errors.isEmpty() ? 0 : ExitCodes.USAGE;
    }

    /** Runs the check. It collects the warnings that a start would log, and drops all other log output. */
    static List<String> run(Supplier<List<String>> check, Set<String> warnings) {
        Logger log = (Logger) LoggerFactory.getLogger("jumpmq");
        ListAppender<ILoggingEvent> events = new ListAppender<>();
        events.start();
        log.addAppender(events);
        log.setAdditive(false);
        try {
            return check.get();
        } finally {
            log.setAdditive(true);
            log.detachAppender(events);
            events.list.stream()
                    .filter(event -> event.getLevel().isGreaterOrEqual(Level.WARN))
                    .filter(event -> !List.of(StartReport.PROGRESS).equals(event.getMarkerList()))
                    .forEach(event -> warnings.add(event.getFormattedMessage()));
        }
    }

    private void print(String kind, Collection<String> lines) {
        lines.forEach(line -> console.print(kind + ": " + TextFile.visible(line.replace('\n', ' ')) + "\n"));
    }
}

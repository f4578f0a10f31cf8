package io.jumpmq.bench.suite;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/**
 * Runs the parts of the benchmark suite that the arguments name, and writes BENCHMARKS.md, also after an interruption.
 * Exits with 1 if a workload failed.
 */
public final class Benchmarks {
    private Benchmarks() {}

    public static void main(String[] arguments) throws IOException, InterruptedException {
        Locale.setDefault(Locale.ROOT); // PerfTest formats its numbers with the default locale.
        Map<Part, Recorder> recorders = new LinkedHashMap<>();
        for (String argument : arguments) {
            Part part = Part.valueOf(argument.toUpperCase(Locale.ROOT));
            recorders.put(part, new Recorder(part.file(), conditions(part)));
        }
        PrintStream console = System.out;
        System.setOut(new PrintStream(OutputStream.nullOutputStream())); // PerfTest prints a line per consumer.
        Runtime.getRuntime().addShutdownHook(new Thread(() -> finish(recorders.values(), console)));

        for (Map.Entry<Part, Recorder> entry : recorders.entrySet()) {
            long start = System.nanoTime();
            entry.getKey().measure(entry.getValue());
            System.err.printf("%s took %.0f s%n", entry.getKey().id(), (System.nanoTime() - start) / 1e9);
        }
        System.exit(recorders.values().stream().anyMatch(Recorder::hasFailures) ? 1 : 0);
    }

    private static void finish(Iterable<Recorder> recorders, PrintStream console) {
        recorders.forEach(Recorder::close);
        try {
            Publication.write(console);
        } catch (IOException | RuntimeException e) {
            System.err.println("cannot write the page: " + e);
            Commands.killChildren();
            Runtime.getRuntime().halt(1);
        }
        Commands.killChildren();
    }

    private static String conditions(Part part) throws IOException {
        String processor = Files.readAllLines(Path.of("/proc/cpuinfo")).stream()
                .filter(line -> line.startsWith("model name"))
                .map(line -> line.replaceAll(".*: |\\(R\\)|\\(TM\\)| Processor| CPU", ""))
                .findFirst()
                .orElse(System.getProperty("os.arch"));
        boolean hasRabbitMq = part.hasPeer() && Settings.products().stream().anyMatch(RabbitMq.class::isInstance);
        return String.format(
                "%s; %d cores of %s; JDK %s;%s %s.",
                part.times(),
                Runtime.getRuntime().availableProcessors(),
                processor,
                System.getProperty("java.version"),
                hasRabbitMq ? " RabbitMQ " + new RabbitMq(Settings.rabbitMq()).version() + ";" : "",
                LocalDate.now(ZoneOffset.UTC));
    }
}

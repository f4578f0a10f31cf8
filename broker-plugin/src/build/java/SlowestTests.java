import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Prints the slowest test classes of a Maven run. Arguments: the instant when the run began, and build directories. With
 * {@code -Dtests.required=true}, it fails if no test has run.
 */
public final class SlowestTests {
    private static final int SHOWN = 10;
    private static final Pattern SUMMARY = Pattern.compile("Time elapsed: ([\\d.]+) s");

    private record Timing(double seconds, String testClass) {}

    private SlowestTests() {}

    public static void main(String[] arguments) throws IOException {
        Instant began = Instant.parse(arguments[0]);
        List<Path> reports = new ArrayList<>();
        for (int i = 1; i < arguments.length; i++) {
            reports.addAll(reportsSince(began, Path.of(arguments[i])));
        }
        List<Timing> timings = new ArrayList<>();
        for (Path report : reports) {
            Matcher summary = SUMMARY.matcher(Files.readString(report, StandardCharsets.ISO_8859_1));
            if (summary.find()) {
                String testClass = report.getFileName().toString().replace(".txt", "");
                timings.add(new Timing(Double.parseDouble(summary.group(1)), testClass));
            }
        }
        if (timings.isEmpty() && Boolean.getBoolean("tests.required")) {
            System.out.println("No test has run: check the name that -Dtest gives.");
            System.exit(1);
        } else if (timings.isEmpty()) {
            return;
        }
        double total = timings.stream().mapToDouble(Timing::seconds).sum();
        System.out.printf(Locale.ROOT, "The slowest of %d test classes (%.0f s in all):%n", timings.size(), total);
        timings.sort(Comparator.comparingDouble(Timing::seconds).reversed());
        for (Timing timing : timings.subList(0, Math.min(SHOWN, timings.size()))) {
            System.out.printf(Locale.ROOT, "%7.1f s  %s%n", timing.seconds(), timing.testClass());
        }
    }

    private static List<Path> reportsSince(Instant began, Path buildDirectory) throws IOException {
        try (Stream<Path> reports = Files.find(
                buildDirectory,
                2,
                (file, attributes) -> isReport(file)
                        && !attributes.lastModifiedTime().toInstant().isBefore(began))) {
            return reports.toList();
        }
    }

    private static boolean isReport(Path file) {
        String name = file.getFileName().toString();
        return name.startsWith("io.jumpmq.") && name.endsWith(".txt") && !name.endsWith("-output.txt");
    }
}

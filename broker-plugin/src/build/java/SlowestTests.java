import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import javax.xml.parsers.SAXParser;
import javax.xml.parsers.SAXParserFactory;
import org.xml.sax.Attributes;
import org.xml.sax.helpers.DefaultHandler;

/**
 * Prints the slowest test classes of a Maven run. Arguments: the instant when the run began, and build directories. With
 * {@code -Dtests.required=true}, it fails if no test has run. With {@code -Dwarning.seconds=N}, it warns of each class
 * that took more CPU time, as {@code io.jumpmq.testing.CpuTimes} has recorded it, unless the regular expression
 * {@code -Dwarning.exempt} matches its name.
 */
public final class SlowestTests extends DefaultHandler {
    private static final int SHOWN = 10;
    private static final int SHOWN_METHODS = 3;
    private static final Comparator<Timing> SLOWEST_FIRST =
            Comparator.comparingDouble(Timing::seconds).reversed();

    private record Timing(double seconds, String name) {}

    private record CpuTime(Timing testClass, List<Timing> methods) {}

    private final List<Timing> elapsedTimes = new ArrayList<>();
    private final List<CpuTime> cpuTimes = new ArrayList<>();
    private boolean hasRunTests;

    private SlowestTests() {}

    public static void main(String[] arguments) throws Exception {
        Instant began = Instant.parse(arguments[0]);
        SlowestTests timings = new SlowestTests();
        SAXParser parser = SAXParserFactory.newInstance().newSAXParser();
        for (int i = 1; i < arguments.length; i++) {
            Path buildDirectory = Path.of(arguments[i]);
            for (Path report : filesSince(began, buildDirectory, "TEST-.*\\.xml")) {
                parser.parse(report.toFile(), timings);
            }
            for (Path file : filesSince(began, buildDirectory.resolve("cpu-times"), ".*\\.tsv")) {
                timings.cpuTimes.add(readCpuTime(file));
            }
        }
        if (timings.hasRunTests) {
            timings.printClasses();
            timings.warn(
                    Integer.getInteger("warning.seconds", Integer.MAX_VALUE), System.getProperty("warning.exempt", ""));
        } else if (Boolean.getBoolean("tests.required")) {
            System.out.println("No test has run: check the name that -Dtest gives.");
            System.exit(1);
        }
    }

    @Override
    public void startElement(String uri, String localName, String element, Attributes attributes) {
        if (element.equals("testsuite")) {
            double seconds = Double.parseDouble(attributes.getValue("time").replace(",", ""));
            elapsedTimes.add(new Timing(seconds, attributes.getValue("name")));
        } else if (element.equals("testcase")) {
            hasRunTests = true;
        }
    }

    private static CpuTime readCpuTime(Path file) throws IOException {
        List<Timing> timings = Files.readAllLines(file).stream()
                .map(line -> line.split("\t", 2))
                .map(fields -> new Timing(Long.parseLong(fields[0]) / 1000.0, fields[1]))
                .toList();
        return new CpuTime(timings.get(0), timings.subList(1, timings.size()));
    }

    private void printClasses() {
        double total = elapsedTimes.stream().mapToDouble(Timing::seconds).sum();
        System.out.printf(Locale.ROOT, "The slowest of %d test classes (%.0f s in all):%n", elapsedTimes.size(), total);
        elapsedTimes.stream().sorted(SLOWEST_FIRST).limit(SHOWN).forEach(SlowestTests::print);
    }

    private void warn(int limitSeconds, String exemptNames) {
        cpuTimes.sort(Comparator.comparing(CpuTime::testClass, SLOWEST_FIRST));
        for (CpuTime time : cpuTimes) {
            if (time.testClass().seconds() > limitSeconds
                    && !time.testClass().name().matches(exemptNames)) {
                System.out.printf(
                        Locale.ROOT,
                        "[WARNING] %s took %.1f s of CPU time, which is over %d s. Make it faster, or tag its"
                                + " costliest tests \"slow\":%n",
                        time.testClass().name(),
                        time.testClass().seconds(),
                        limitSeconds);
                time.methods().stream()
                        .sorted(SLOWEST_FIRST)
                        .limit(SHOWN_METHODS)
                        .forEach(SlowestTests::print);
            }
        }
    }

    private static void print(Timing timing) {
        System.out.printf(Locale.ROOT, "%7.1f s  %s%n", timing.seconds(), timing.name());
    }

    private static List<Path> filesSince(Instant began, Path directory, String namePattern) throws IOException {
        if (Files.notExists(directory)) {
            return List.of(); // The run has left out this module, or its tests.
        }
        try (Stream<Path> files = Files.find(
                directory,
                2,
                (file, attributes) -> file.getFileName().toString().matches(namePattern)
                        && !attributes.lastModifiedTime().toInstant().isBefore(began))) {
            return files.toList();
        }
    }
}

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
 * {@code -Dtests.required=true}, it fails if no test has run. With {@code -Dwarning.seconds=N}, it warns of each test
 * that took longer.
 */
public final class SlowestTests extends DefaultHandler {
    private static final int SHOWN = 10;

    private record Timing(double seconds, String name) {}

    private final List<Timing> classes = new ArrayList<>();
    private final List<Timing> tests = new ArrayList<>();

    private SlowestTests() {}

    public static void main(String[] arguments) throws Exception {
        Instant began = Instant.parse(arguments[0]);
        SlowestTests timings = new SlowestTests();
        SAXParser parser = SAXParserFactory.newInstance().newSAXParser();
        for (int i = 1; i < arguments.length; i++) {
            for (Path report : reportsSince(began, Path.of(arguments[i]))) {
                parser.parse(report.toFile(), timings);
            }
        }
        if (!timings.tests.isEmpty()) {
            timings.printClasses();
            timings.warn(Integer.getInteger("warning.seconds", Integer.MAX_VALUE));
        } else if (Boolean.getBoolean("tests.required")) {
            System.out.println("No test has run: check the name that -Dtest gives.");
            System.exit(1);
        }
    }

    @Override
    public void startElement(String uri, String localName, String element, Attributes attributes) {
        if (element.equals("testsuite")) {
            classes.add(new Timing(secondsOf(attributes), attributes.getValue("name")));
        } else if (element.equals("testcase")) {
            String name = attributes.getValue("classname") + "." + attributes.getValue("name");
            tests.add(new Timing(secondsOf(attributes), name));
        }
    }

    private static double secondsOf(Attributes attributes) {
        return Double.parseDouble(attributes.getValue("time").replace(",", ""));
    }

    private void printClasses() {
        double total = classes.stream().mapToDouble(Timing::seconds).sum();
        System.out.printf(Locale.ROOT, "The slowest of %d test classes (%.0f s in all):%n", classes.size(), total);
        slowestFirst(classes)
                .limit(SHOWN)
                .forEach(timing -> System.out.printf(Locale.ROOT, "%7.1f s  %s%n", timing.seconds(), timing.name()));
    }

    private void warn(int limitSeconds) {
        slowestFirst(tests)
                .filter(timing -> timing.seconds() > limitSeconds)
                .forEach(timing -> System.out.printf(
                        Locale.ROOT,
                        "[WARNING] %s took %.0f s, which is over %d s: make it faster, or tag it \"slow\"%n",
                        timing.name(),
                        timing.seconds(),
                        limitSeconds));
    }

    private static Stream<Timing> slowestFirst(List<Timing> timings) {
        return timings.stream()
                .sorted(Comparator.comparingDouble(Timing::seconds).reversed());
    }

    private static List<Path> reportsSince(Instant began, Path buildDirectory) throws IOException {
        if (Files.notExists(buildDirectory)) {
            return List.of(); // The run has left out this module.
        }
        try (Stream<Path> reports = Files.find(
                buildDirectory,
                2,
                (file, attributes) -> file.getFileName().toString().matches("TEST-.*\\.xml")
                        && !attributes.lastModifiedTime().toInstant().isBefore(began))) {
            return reports.toList();
        }
    }
}

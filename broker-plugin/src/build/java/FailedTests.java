import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;

/**
 * Prints each failed test with its causes and the end of its logs, briefly enough for the tail of CI's output.
 * Its argument is a directory with the tests' reports, at any depth. It exits with code 1 if a test has failed.
 */
public final class FailedTests {
    private static final int SHOWN_IN_FULL = 3;
    private static final int FIRST_LINES = 3;
    private static final int LAST_LINES = 6;
    private static final int WIDTH = 300;

    private FailedTests() {}

    public static void main(String[] arguments) throws Exception {
        List<Element> failures = new ArrayList<>();
        for (Path report : reportsIn(Path.of(arguments[0]))) {
            Element suite = DocumentBuilderFactory.newInstance()
                    .newDocumentBuilder()
                    .parse(report.toFile())
                    .getDocumentElement();
            failures.addAll(descendants(suite, "failure"));
            failures.addAll(descendants(suite, "error"));
        }
        for (int i = 0; i < failures.size(); i++) {
            Element test = (Element) failures.get(i).getParentNode();
            System.out.println("FAILED " + test.getAttribute("classname") + "." + test.getAttribute("name"));
            if (i >= failures.size() - SHOWN_IN_FULL) {
                descendants(test, "system-err").forEach(log -> print(lines("Its log:\n" + log.getTextContent())));
                printThrowables(failures.get(i).getTextContent());
            }
        }
        System.exit(failures.isEmpty() ? 0 : 1);
    }

    /** Prints the message of the failure, of each cause and of each suppressed exception, and where it was thrown. */
    private static void printThrowables(String trace) {
        for (String throwable : trace.split("\n(?=\t*(Caused by|Suppressed): )", -1)) {
            List<String> lines = lines(throwable);
            print(lines.stream()
                    .filter(line -> !line.matches("at \\S+\\(.*\\)|\\.\\.\\. \\d+ more"))
                    .toList());
            print(lines.stream()
                    .filter(line -> line.startsWith("at io.jumpmq."))
                    .limit(2)
                    .toList());
        }
    }

    private static List<String> lines(String text) {
        return text.lines().map(String::strip).filter(line -> !line.isEmpty()).toList();
    }

    private static void print(List<String> lines) {
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (i < FIRST_LINES || i >= lines.size() - LAST_LINES) {
                System.out.println("    " + line.substring(0, Math.min(WIDTH, line.length())));
            } else if (i == FIRST_LINES) {
                System.out.println("    ...");
            }
        }
    }

    private static List<Element> descendants(Element parent, String tag) {
        NodeList nodes = parent.getElementsByTagName(tag);
        List<Element> elements = new ArrayList<>();
        for (int i = 0; i < nodes.getLength(); i++) {
            elements.add((Element) nodes.item(i));
        }
        return elements;
    }

    private static List<Path> reportsIn(Path directory) throws Exception {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(file -> file.getFileName().toString().matches("TEST-.*\\.xml"))
                    .sorted()
                    .toList();
        }
    }
}

package io.jumpmq.cli.uniformity;

import io.jumpmq.cli.common.Json;
import io.jumpmq.cli.common.Table;
import io.jumpmq.cli.ring.RingReport;
import io.jumpmq.management.api.rings.document.Load;
import io.jumpmq.management.http.JsonRecords;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import javax.xml.stream.XMLOutputFactory;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamWriter;

/** A uniformity test's outcome as text, JSON, JUnit XML and SVG. */
final class UniformityReport {
    private static final int MAX_ROWS = 64;

    private UniformityReport() {}

    static String text(Outcome result) {
        double max = longestBar(result);
        Table table = new Table().add("destination", "  observed      expected      off");
        int rows = Math.min(result.destinations().size(), MAX_ROWS);
        for (Uniformity.Destination destination : result.destinations().subList(0, rows)) {
            table.add(
                    RingReport.cell(destination.name()),
                    format(
                            "%10d  %12.1f %+7.2f%%  %s",
                            destination.observed(),
                            destination.expected(),
                            100 * (destination.load() - 1),
                            RingReport.bar(destination.observed() / max)));
        }
        StringBuilder text = new StringBuilder(table.text());
        if (result.destinations().size() > rows) {
            text.append("and ").append(result.destinations().size() - rows).append(" more (--format json lists all)\n");
        }
        Uniformity test = result.test();
        text.append(test == null ? format("%nmessages      %,d%n", result.total()) : statistics(test));
        text.append(format("max/mean      %.4f%n", result.busiest().load()));
        for (Outcome.HotKey hot : result.hotKeys()) {
            text.append(format(
                    "hot key       %s: %.1f%% of all messages, to %s%n",
                    RingReport.label(hot.key()), 100 * hot.share(), RingReport.cell(hot.destination())));
        }
        result.checks().forEach(check -> text.append("verdict       " + check.verdict() + "\n"));
        result.loadWarning().ifPresent(warning -> text.append("WARNING       " + warning + "\n"));
        return text.toString();
    }

    private static String statistics(Uniformity test) {
        String counted = test.unit() == Uniformity.Unit.KEYS
                ? format("%nkeys          %,d distinct", test.keys())
                : format("%nmessages      %,d, whose keys may repeat", test.keys());
        return counted
                + (test.repeated() == 0 ? "\n" : format(", %,d repeated and not counted%n", test.repeated()))
                + format("chi-squared   %.2f on %d degrees of freedom%n", test.statistic(), test.degreesOfFreedom())
                + format("p-value       %s%n", pValue(test.pValue()))
                + format("Cramér's V    %.5f%n", test.cramersV());
    }

    static String json(Outcome result) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("passed", result.passed());
        json.put("counted", result.unit().toString());
        Uniformity test = result.test();
        if (test == null) {
            json.put("messages", result.total());
            json.put("hot_keys", result.hotKeys());
        } else {
            json.put("uniform", test.isUniform());
            json.put("alpha", test.alpha());
            json.put("keys", test.keys());
            json.put("repeated", test.repeated());
            json.put("chi_squared", test.statistic());
            json.put("degrees_of_freedom", test.degreesOfFreedom());
            json.put("p_value", test.pValue());
            json.put("cramers_v", test.cramersV());
        }
        json.put("busiest", result.busiest().name());
        json.put("max_to_mean", result.busiest().load());
        json.put("max_load", result.maxLoad());
        Load load = result.loadDocument();
        json.put("load", load == null ? null : JsonRecords.write(load));
        json.put("destinations", result.destinations());
        return Json.pretty(json);
    }

    /** One suite with a test for each check, as CI servers read it. */
    static String junit(Outcome result) {
        StringWriter text = new StringWriter();
        try {
            XMLStreamWriter xml = XMLOutputFactory.newDefaultFactory().createXMLStreamWriter(text);
            xml.writeStartDocument("UTF-8", "1.0");
            xml.writeStartElement("testsuite");
            xml.writeAttribute("name", "jumpmq uniformity");
            List<Outcome.Check> checks = result.checks();
            long failures = checks.stream().filter(check -> !check.passed()).count();
            List<String> warnings = result.loadWarning().stream().toList();
            xml.writeAttribute("tests", Integer.toString(checks.size() + warnings.size()));
            xml.writeAttribute("skipped", Integer.toString(warnings.size()));
            xml.writeAttribute("failures", Long.toString(failures));
            for (Outcome.Check check : checks) {
                testCase(xml, check, legalInXml(text(result)));
            }
            for (String warning : warnings) {
                skippedCase(xml, warning);
            }
            xml.writeEndElement();
            xml.writeEndDocument();
            xml.close();
        } catch (XMLStreamException e) {
            throw new IllegalStateException(e);
        }
        return text + "\n";
    }

    /**
     * Writes a warning as a skipped test case. JUnit XML has no warnings, but CI servers show a skipped test in another
     * colour than a passed one.
     */
    private static void skippedCase(XMLStreamWriter xml, String warning) throws XMLStreamException {
        xml.writeStartElement("testcase");
        xml.writeAttribute("classname", "jumpmq.uniformity");
        xml.writeAttribute("name", "messages spread as the weights say");
        xml.writeEmptyElement("skipped");
        xml.writeAttribute("message", legalInXml(warning));
        xml.writeEndElement();
    }

    private static void testCase(XMLStreamWriter xml, Outcome.Check check, String output) throws XMLStreamException {
        xml.writeStartElement("testcase");
        xml.writeAttribute("classname", "jumpmq.uniformity");
        xml.writeAttribute("name", check.name());
        if (!check.passed()) {
            xml.writeStartElement("failure");
            xml.writeAttribute("message", legalInXml(check.verdict()));
            xml.writeCharacters(output);
            xml.writeEndElement();
        }
        xml.writeStartElement("system-out");
        xml.writeCharacters(output);
        xml.writeEndElement();
        xml.writeEndElement();
    }

    /**
     * A chart with a bar for each destination and a mark at its expected value. It is readable on light and dark
     * backgrounds.
     */
    static String svg(Outcome result) {
        int rowHeight = 22;
        int left = Math.max(
                180,
                16
                        + 8
                                * RingReport.nameWidth(result.destinations().stream()
                                        .map(Uniformity.Destination::name)
                                        .toList()));
        int bars = 520;
        int top = 64;
        List<Uniformity.Destination> destinations = result.destinations();
        double max = longestBar(result);
        int height = top + rowHeight * destinations.size() + 20;
        List<String> lines = new ArrayList<>();
        lines.add(format(
                "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 %d %d\" width=\"%d\" height=\"%d\" role=\"img\" aria-label=\"%s\">",
                left + bars + 160, height, left + bars + 160, height, escaped(verdict(result))));
        lines.add("<style>svg{font:13px system-ui,sans-serif;background:#fff}text{fill:#1f2933}.bar{fill:#3b82c4}"
                + ".off{fill:#c2410c}.expected{stroke:#1f2933;stroke-width:2}.small{fill:#52606d;font-size:12px}"
                + "@media(prefers-color-scheme:dark){svg{background:#14181d}text{fill:#e4e7eb}.bar{fill:#5aa2e0}"
                + ".off{fill:#f0883e}.expected{stroke:#e4e7eb}.small{fill:#9aa5b1}}</style>");
        lines.add(format("<text x=\"16\" y=\"26\" font-weight=\"600\">%s</text>", escaped(verdict(result))));
        lines.add(format("<text x=\"16\" y=\"46\" class=\"small\">%s</text>", escaped(caption(result))));
        boolean isUneven = result.test() != null && !result.test().isUniform();
        for (int i = 0; i < destinations.size(); i++) {
            Uniformity.Destination destination = destinations.get(i);
            int y = top + i * rowHeight;
            double end = left + bars * destination.expected() / max;
            double deviation =
                    Math.abs(destination.observed() - destination.expected()) / Math.sqrt(destination.expected());
            lines.add(format(
                    "<text x=\"%d\" y=\"%d\" text-anchor=\"end\">%s</text>",
                    left - 8, y + 14, escaped(RingReport.cell(destination.name()))));
            lines.add(format(
                    "<rect class=\"%s\" x=\"%d\" y=\"%d\" width=\"%.1f\" height=\"%d\" rx=\"2\"/>",
                    (isUneven && deviation > 4) || result.isOverloaded(destination) ? "off" : "bar",
                    left,
                    y + 2,
                    bars * destination.observed() / max,
                    rowHeight - 6));
            lines.add(format(
                    "<line class=\"expected\" x1=\"%.1f\" x2=\"%.1f\" y1=\"%d\" y2=\"%d\"/>",
                    end, end, y, y + rowHeight - 2));
            if (result.maxLoad() != null && result.maxLoad() * destination.expected() <= max) {
                lines.add(format(
                        "<path class=\"expected\" stroke-dasharray=\"2\" d=\"M%.1f %dv%d\"/>",
                        left + (end - left) * result.maxLoad(), y, rowHeight - 2));
            }
            lines.add(format(
                    "<text x=\"%d\" y=\"%d\" class=\"small\">%,d (%+.2f%%)</text>",
                    left + bars + 12, y + 14, destination.observed(), 100 * (destination.load() - 1)));
        }
        lines.add("</svg>\n");
        return String.join("\n", lines);
    }

    private static double longestBar(Outcome result) {
        double longest = 0;
        for (Uniformity.Destination destination : result.destinations()) {
            longest = Math.max(longest, Math.max((double) destination.observed(), destination.expected()));
        }
        return longest;
    }

    private static String verdict(Outcome result) {
        return result.loadWarning().map(unused -> "uneven load; ").orElse("")
                + result.checks().stream().map(Outcome.Check::verdict).collect(Collectors.joining("; "));
    }

    private static String caption(Outcome result) {
        List<String> parts = new ArrayList<>(List.of(format("%,d %s", result.total(), result.unit())));
        Uniformity test = result.test();
        if (test != null) {
            parts.add(format(
                    "chi-squared %.2f on %d · p = %s · V = %.5f",
                    test.statistic(), test.degreesOfFreedom(), pValue(test.pValue()), test.cramersV()));
        }
        parts.add(format("max/mean %.4f", result.busiest().load()));
        if (!result.hotKeys().isEmpty()) {
            Outcome.HotKey hottest = result.hotKeys().get(0);
            parts.add(format("hottest key %s: %.1f%%", RingReport.label(hottest.key()), 100 * hottest.share()));
        }
        parts.add(result.maxLoad() == null ? "mark: expected" : "mark: expected · dotted: limit");
        return String.join(" · ", parts);
    }

    private static String pValue(double value) {
        return value < 1e-4 ? format("%.2e", value) : format("%.4f", value);
    }

    private static String escaped(String text) {
        return legalInXml(text)
                .replace("&", "&amp;")
                .replace("<", "&lt;")
                .replace(">", "&gt;")
                .replace("\"", "&quot;");
    }

    /**
     * Replaces the characters that XML forbids: two noncharacters and unpaired surrogates. Control characters were
     * removed from names earlier.
     */
    private static String legalInXml(String text) {
        return text.replaceAll("[\\x{FFFE}\\x{FFFF}\\p{Cs}]", "�");
    }

    @SuppressWarnings("AnnotateFormatMethod") // Private, and every caller's format is a literal.
    private static String format(String format, Object... values) {
        return String.format(Locale.ROOT, format, values);
    }
}

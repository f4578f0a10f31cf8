package io.jumpmq.cli.ctl;

import static java.net.HttpURLConnection.HTTP_BAD_REQUEST;
import static java.net.HttpURLConnection.HTTP_ENTITY_TOO_LARGE;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.jumpmq.cli.http.ManagementClient;
import io.jumpmq.cli.http.ManagementException;
import io.jumpmq.management.definitions.Definitions;
import io.jumpmq.store.disk.PrivateFiles;
import io.jumpmq.text.TextFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** The verbs that import and export definitions. */
final class DefinitionVerbs {
    private static final ObjectMapper MAPPER = new ObjectMapper();
    private static final String STARTED = "Successfully started definition import.";
    private static final int MAX_NAMED = 50;

    private DefinitionVerbs() {}

    static void addTo(Map<String, Verb> all) {
        all.put(
                "export_definitions",
                new Verb("export_definitions <file | ->", 1, 1, DefinitionVerbs::exportDefinitions));
        all.put(
                "import_definitions",
                new Verb(
                        "import_definitions [--skip-if-unchanged] <file | ->",
                        0,
                        1,
                        DefinitionVerbs::importDefinitions));
    }

    private static void exportDefinitions(CtlCommand ctl, List<String> arguments) {
        String file = arguments.get(0);
        JsonNode definitions = ctl.client().get(ManagementClient.path("definitions"));
        if (file.equals("-")) {
            ctl.console().print(definitions + "\n");
            return;
        }
        ctl.banner("Exporting definitions in JSON to a file at \"" + file + "\" ...");
        try {
            PrivateFiles.write(
                    Path.of(file),
                    MAPPER.writerWithDefaultPrettyPrinter().writeValueAsBytes(definitions),
                    warning -> ctl.console().printError("Warning: " + warning));
        } catch (IOException e) {
            throw new CtlException(CtlException.USAGE, "Error:\n" + file + " cannot be written: " + e.getMessage());
        }
    }

    private static void importDefinitions(CtlCommand ctl, List<String> arguments) {
        String file = arguments.isEmpty() ? "-" : arguments.get(0);
        byte[] definitions = read(ctl, file);
        ctl.banner("Importing definitions in JSON from " + (file.equals("-") ? "standard input" : "a file") + " ...");
        Previews.confirmImport(ctl, Definitions.parse(definitions));
        JsonNode report = send(ctl, definitions);
        if (ctl.skipIfUnchanged && !report.has("unchanged")) {
            ctl.console().printError("Warning: this broker ignores --skip-if-unchanged, and has imported the file");
        }
        if (report.isMissingNode()) { // RabbitMQ does not report what it skipped.
            ctl.say(STARTED);
            return;
        }
        ctl.say(ctl.asJson() ? report.toString() : outcome(report));
        report.path("warnings").forEach(item -> ctl.console().printError("Warning: " + remark(item)));
        if (!report.path("skipped").isEmpty()) {
            throw new CtlException(
                    CtlException.DATA,
                    report.path("skipped")
                            .valueStream()
                            .map(item -> "  " + remark(item))
                            .collect(Collectors.joining("\n", "Error:\nThe import is incomplete. Skipped:\n", "")));
        }
    }

    /**
     * Sends the definitions. A refused file gets a different exit code from an unavailable broker, so that a script
     * knows whether to retry.
     */
    private static JsonNode send(CtlCommand ctl, byte[] definitions) {
        String query = "?report=true" + (ctl.skipIfUnchanged ? "&skip_if_unchanged=true" : "");
        try {
            return ctl.client().post(ManagementClient.path("definitions") + query, definitions);
        } catch (ManagementException e) {
            if (e.status() == HTTP_BAD_REQUEST || e.status() == HTTP_ENTITY_TOO_LARGE) {
                throw new CtlException(CtlException.DATA, "Error:\n" + e.getMessage());
            }
            throw e;
        }
    }

    /** Reads and validates a definitions file, which is then sent unchanged. */
    private static byte[] read(CtlCommand ctl, String file) {
        try {
            byte[] content = file.equals("-") ? ctl.console().in().readAllBytes() : Files.readAllBytes(Path.of(file));
            Definitions.parse(content);
            return content;
        } catch (IllegalArgumentException e) {
            throw new CtlException(CtlException.DATA, "Error:\n" + e.getMessage());
        } catch (IOException e) {
            throw new CtlException(CtlException.USAGE, "Error:\n" + file + " cannot be read: " + TextFile.reason(e));
        }
    }

    /** Describes an import by its counts. If part of the file was not applied, it also names the imported objects. */
    private static String outcome(JsonNode report) {
        JsonNode imported = report.path("imported");
        StringBuilder text = new StringBuilder(report.path("summary").asText());
        if (!imported.isEmpty()
                && report.path("skipped").isEmpty()
                && report.path("warnings").isEmpty()) {
            return text.toString();
        }
        imported.valueStream()
                .limit(MAX_NAMED)
                .forEach(item -> text.append("\n  ").append(Rows.cell(item.path("description"))));
        if (imported.size() > MAX_NAMED) {
            text.append("\n  and ").append(imported.size() - MAX_NAMED).append(" more (--formatter json lists them)");
        }
        return text.toString();
    }

    private static String remark(JsonNode item) {
        return Rows.cell(item.path("description")) + ": " + Rows.cell(item.path("reason"));
    }
}

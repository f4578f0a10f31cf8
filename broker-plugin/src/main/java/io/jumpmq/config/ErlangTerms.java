package io.jumpmq.config;

import io.jumpmq.text.TextFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** RabbitMQ's configuration in Erlang's term format. JumpMQ does not read it, but recognises it in order to say so. */
final class ErlangTerms {
    static final String NOT_READ =
            " is in Erlang's term format (rabbitmq.config, advanced.config), which JumpMQ does not read: rewrite "
                    + "its settings as lines of key = value; 'jumpmq config' lists all settings";

    /** The files that RabbitMQ reads beside rabbitmq.conf, or in its place. */
    static final List<String> FILES = List.of("advanced.config", "rabbitmq.config");

    private static final Pattern DOCUMENT = Pattern.compile("\\s*\\[\\s*(\\{|]\\s*\\.)");
    private static final Pattern BACKENDS = Pattern.compile("\\bauth_backends[\\s,'\"]*\\[([^]]*)]");

    /** Terms that restrict who may log in, and the setting to write instead. */
    private static final Map<String, Pattern> RESTRICTIONS = new TreeMap<>(Map.of(
            "auth_mechanisms", Pattern.compile("\\bauth_mechanisms[\\s,]*\\[(?![^]]*PLAIN)"),
            "loopback_users", Pattern.compile("\\bloopback_users[\\s,]*\\[[^]]*\"(?!guest\")\\w"),
            "ssl_options.fail_if_no_peer_cert", Pattern.compile("\\bfail_if_no_peer_cert[\\s,]*true")));

    private ErlangTerms() {}

    static boolean isDocument(List<TextFile.Line> lines) {
        return DOCUMENT.matcher(withoutComments(lines)).lookingAt();
    }

    private static String withoutComments(List<TextFile.Line> lines) {
        return lines.stream().map(line -> line.text().replaceFirst("%.*", "")).collect(Collectors.joining("\n"));
    }

    /** Notes a file that RabbitMQ would read, if it is there and sets something. */
    static void noteIgnored(Path file, Problems problems) {
        if (!Files.isRegularFile(file)) {
            return;
        }
        try {
            String terms = withoutComments(TextFile.read(file).lines());
            if (terms.contains("{")) {
                problems.warning(file + NOT_READ);
                requireInternalBackend(file.toString(), terms, problems);
                RESTRICTIONS.forEach((key, term) -> {
                    if (term.matcher(terms).find()) {
                        problems.error(
                                file + " restricts access, but JumpMQ does not read it: move that rule to the setting "
                                        + key);
                    }
                });
            }
        } catch (IOException e) {
            problems.warning(file + " is ignored, and cannot be read: " + TextFile.reason(e));
        }
    }

    /** As {@link AccessRestrictions} does for rabbitmq.conf. A pair in the list splits authentication from authorisation. */
    static void requireInternalBackend(String where, String terms, Problems problems) {
        Matcher backends = BACKENDS.matcher(terms);
        if (backends.find()
                && !backends.group(1).replaceAll("\\{[^}]*}", "").contains("rabbit_auth_backend_internal")) {
            problems.error(where
                    + ": auth_backends: JumpMQ does not read this list, so the internal backend's users, such as guest, "
                    + "could log in unexpectedly. Move it to the configuration file, as auth_backends.1 and so on");
        }
    }
}

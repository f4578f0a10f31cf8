package io.jumpmq.cli.ctl;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.ResourceBundle;
import java.util.TreeMap;

/** All verbs, by name. */
final class Verbs {
    private static final int ANY_NUMBER = 64;
    private static final List<String> UNSUPPORTED =
            List.of("stop", "reset", "force_reset", "eval", "shutdown", "sync_queue");

    static final Map<String, Verb> ALL = all();

    private Verbs() {}

    private static Map<String, Verb> all() {
        Map<String, Verb> all = new TreeMap<>();
        UserVerbs.addTo(all);
        PermissionVerbs.addTo(all);
        LimitVerbs.addTo(all);
        VhostVerbs.addTo(all);
        PolicyVerbs.addTo(all);
        QueueVerbs.addTo(all);
        ExchangeVerbs.addTo(all);
        ConnectionVerbs.addTo(all);
        DefinitionVerbs.addTo(all);
        GlobalVerbs.addTo(all);
        NodeVerbs.addTo(all);
        UpgradeVerbs.addTo(all);
        StatusVerbs.addTo(all);
        CheckVerbs.addTo(all);
        ClusterVerbs.addTo(all);
        ParameterVerbs.addTo(all);
        for (String verb : UNSUPPORTED) {
            all.put(verb, new Verb(verb, 0, ANY_NUMBER, (ctl, args) -> {
                throw new CtlException(
                        CtlException.SOFTWARE, "Error:\n'" + verb + "' is not supported by JumpMQ" + instead(verb));
            }));
        }
        return all;
    }

    private static String instead(String verb) {
        return switch (verb) {
            case "stop", "shutdown" -> ": stop the process with SIGTERM";
            default -> "";
        };
    }

    /** The usage of each supported verb, with its sentence from summaries.properties. */
    static Map<String, String> summaries() {
        ResourceBundle sentences = ResourceBundle.getBundle("io.jumpmq.cli.ctl.summaries", Locale.ROOT);
        Map<String, String> summaries = new LinkedHashMap<>();
        ALL.forEach((name, verb) -> {
            if (!UNSUPPORTED.contains(name)) {
                summaries.put(verb.usage(), sentences.getString(name));
            }
        });
        return summaries;
    }
}

package io.jumpmq.cli.ctl;

import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.ResourceBundle;
import java.util.TreeMap;

/** All verbs, by name. */
final class Verbs {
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
        return all;
    }

    /** The usage of each verb, with its sentence from summaries.properties. */
    static Map<String, String> summaries() {
        ResourceBundle sentences = ResourceBundle.getBundle("io.jumpmq.cli.ctl.summaries", Locale.ROOT);
        Map<String, String> summaries = new LinkedHashMap<>();
        ALL.forEach((name, verb) -> summaries.put(verb.usage(), sentences.getString(name)));
        return summaries;
    }
}

package io.jumpmq.config;

import static java.util.Map.entry;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A parameter of one of RabbitMQ's Erlang applications, translated to the keys of rabbitmq.conf. In general, nested
 * property lists become dotted keys, and other lists become numbered keys.
 */
final class ErlangParameter {
    /**
     * The rules that turn APPLICATION.PARAMETER into a key of rabbitmq.conf: a pattern for its start, and the
     * replacement. All are applied, in this order.
     */
    private static final List<Map.Entry<String, String>> RENAMED = List.of(
            entry("rabbit\\.", ""),
            entry("rabbitmq_auth_backend_(\\w+)", "auth_$1"),
            entry("rabbitmq_web_dispatch", "http_dispatch"),
            entry("rabbitmq_(\\w+)", "$1"),
            entry("(tcp|ssl)_listeners", "listeners.$1"),
            entry("(management|prometheus)\\.(tcp|ssl)_config(\\.(ssl|cowboy)_opts)?", "$1.$2"),
            entry("management\\.cors_(\\w+)", "management.cors.$1"),
            entry("auth_oauth2\\.key_config", "auth_oauth2"),
            entry("auth_oauth2\\.(cacertfile|depth|crl_check|verify|\\w+_verification)", "auth_oauth2.https.$1"),
            entry("(auth_oauth2.*)\\.extra_scopes_source", "$1.additional_scopes_key"),
            entry("cluster_formation\\.peer_discovery_(dns|k8s)", "cluster_formation.$1"),
            entry("definitions\\.local_path", "definitions.local.path"),
            entry("permit_deprecated_features", "deprecated_features.permit"),
            entry("quorum_cluster_size", "quorum_queue.initial_cluster_size"),
            entry("log\\.categories", "log"),
            entry("log\\.(\\w+)\\.enabled", "log.$1"),
            entry("log\\.file\\.file", "log.file"),
            entry("log\\.file\\.(date|size|count|compress)", "log.file.rotation.$1"));

    /** Maps the names of Erlang modules to the words that rabbitmq.conf uses for them. */
    private static final Map<Term, Term> MODULES = Map.of(
            Term.of("rabbit_definitions_import_local_filesystem"), Term.of("local_filesystem"),
            Term.of("rabbit_classic_queue"), Term.of("classic"),
            Term.of("rabbit_quorum_queue"), Term.of("quorum"));

    private static final Term TRUE = Term.of("true");
    private static final Term FALSE = Term.of("false");
    private static final Term NONE = Term.of("none");
    private static final Set<Term> UNSET = Set.of(NONE, Term.of("undefined"));

    private final Map<String, Term> values = new LinkedHashMap<>();
    private final List<String> replaced = new ArrayList<>();

    ErlangParameter(String application, String name, Term value) {
        translate(application + "." + name, value);
    }

    /** The translated values, by key. A value whose {@link Term#text} is null cannot be expressed in rabbitmq.conf. */
    Map<String, Term> values() {
        return values;
    }

    /**
     * The keys for which the values from earlier sources must be removed, with their subkeys, because an Erlang list
     * replaces the previous list as a whole.
     */
    List<String> replaced() {
        return replaced;
    }

    private void translate(String path, Term value) {
        String key = path;
        for (Map.Entry<String, String> rule : RENAMED) {
            key = key.replaceFirst("^" + rule.getKey() + "\\b", rule.getValue());
        }
        if (!value.isList() || Options.isPassword(key)) {
            single(key, value);
        } else if (key.equals("listeners.tcp") || key.equals("listeners.ssl")) {
            listeners(key, value.items());
        } else if (key.endsWith("auth_backends") && !value.items().isEmpty()) {
            numbered(key, value.items());
        } else if (value.isListOfTexts()) {
            texts(key, value);
        } else {
            for (Term item : value.items()) {
                if (item.isProperty()) {
                    translate(path + "." + item.name(), item.value());
                } else if (item.text() != null) {
                    translate(path + "." + item.text(), TRUE);
                } else {
                    values.put(key, item);
                }
            }
        }
    }

    private void single(String key, Term value) {
        if (key.equals("vm_memory_high_watermark")) {
            limit(key, "relative", value);
        } else if (key.equals("disk_free_limit")) {
            limit(key, "absolute", value);
        } else if (key.equals("cluster_nodes") && !value.items().isEmpty()) {
            numbered(
                    "cluster_formation.classic_config.nodes",
                    value.items().get(0).items());
        } else if (key.endsWith(".ip")) {
            values.put(key, Term.of(host(value)));
        } else if (key.endsWith("load_definitions") && UNSET.contains(value)) {
            replaced.add(key);
        } else if (key.matches(".*(auth_backends\\.\\d+|cached_backend)") && value.isProperty()) {
            values.put(key + ".authn", Term.of(value.name()));
            values.put(key + ".authz", value.value());
        } else {
            values.put(key, MODULES.getOrDefault(value, value));
        }
    }

    private void texts(String key, Term list) {
        Option<?> family = Options.ofKey(key + ".1");
        if (key.equals("loopback_users")) {
            names(key, "guest", list);
        } else if (key.equals("default_user_tags")) {
            names(key, "administrator", list);
        } else if (key.equals("default_permissions") && list.items().size() == 3) {
            values.put(key + ".configure", list.items().get(0));
            values.put(key + ".write", list.items().get(1));
            values.put(key + ".read", list.items().get(2));
        } else if (key.contains(".scope_aliases.")) {
            values.put(key, Term.of(String.join(" ", list.texts())));
        } else if (family != null && !list.items().isEmpty()) {
            numbered(key, list.items());
        } else {
            values.put(key, list);
        }
    }

    private void numbered(String key, List<Term> items) {
        replaced.add(key);
        for (int i = 0; i < items.size(); i++) {
            single(key + "." + (i + 1), items.get(i));
        }
    }

    /**
     * Translates a list of names into one entry {@code KEY.NAME = true} for each. The name that is on by default,
     * {@code byDefault}, is set to false unless it is listed.
     */
    private void names(String key, String byDefault, Term list) {
        replaced.add(key);
        values.put(key + "." + byDefault, FALSE);
        list.texts().forEach(name -> values.put(key + "." + name, TRUE));
    }

    /** Translates a limit, which is a plain value or a pair such as <code>{mem_relative, 1.5}</code>. */
    private void limit(String key, String usualKind, Term value) {
        replaced.add(key);
        if (value.isProperty()) {
            values.put(key + "." + value.name().replace("mem_", ""), value.value());
        } else {
            values.put(key + "." + usualKind, value);
        }
    }

    /** Translates a list of listeners. The first becomes the default listener, which {@code --port} overrides. */
    private void listeners(String key, List<Term> items) {
        replaced.add(key);
        values.put(key + ".default", items.isEmpty() ? NONE : address(items.get(0)));
        for (int i = 1; i < items.size(); i++) {
            values.put(key + "." + i, address(items.get(i)));
        }
    }

    /** Translates a listener, which is a port or a tuple that begins with a host and a port. */
    private static Term address(Term listener) {
        if (listener.items().size() < 2) {
            return listener;
        }
        String host = host(listener.items().get(0));
        return Term.of((host.contains(":") ? "[" + host + "]" : host) + ":"
                + listener.texts().get(1));
    }

    /** Translates a host, which is a string or a tuple of four or eight numbers. */
    private static String host(Term host) {
        List<String> parts = host.texts();
        if (parts.size() == 8 && parts.stream().allMatch(part -> part.matches("\\d{1,5}"))) {
            return parts.stream()
                    .map(part -> Integer.toHexString(Integer.parseInt(part)))
                    .collect(Collectors.joining(":"));
        }
        return host.text() == null ? String.join(".", parts) : host.text();
    }
}

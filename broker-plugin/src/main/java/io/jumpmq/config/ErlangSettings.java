package io.jumpmq.config;

import io.jumpmq.text.Secrets;
import io.jumpmq.text.TextFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Reads RabbitMQ's configuration in Erlang terms: advanced.config, and the arguments of the Erlang VM. A parameter
 * applies if it has an equivalent setting. Any other parameter is reported by name, without its value, and stops the
 * start if it restricts access.
 *
 * <p>Erlang splits an unquoted password at its spaces, so its words become further parameters and flags. Between a secret
 * and the next known flag, messages therefore quote only the names of known settings.
 */
final class ErlangSettings {
    private static final Pattern DOCUMENT = Pattern.compile("(?:\\s++|%.*+)*+\\[(?:\\s++|%.*+)*+(\\{|]\\s*\\.)");

    /** Matches a flag and the words up to the next flag. A dash within a string does not begin a flag. */
    private static final Pattern ARGUMENT =
            Pattern.compile("(\\S+)((?:\"(?:[^\"\\\\]|\\\\.)*+\"|\\S|\\s(?![-+][A-Za-z]))*+)");

    private static final Pattern RABBITMQ_APPLICATION = Pattern.compile("rabbit|rabbitmq_\\w+");
    private static final Pattern OTHER_APPLICATION = Pattern.compile("kernel|mnesia|ra|aten|osiris|ssl|sasl|os_mon");

    /** Ignoring one of these keys, or a key below it, could admit clients that RabbitMQ refuses. */
    private static final Pattern RESTRICTION = Pattern.compile("((http_dispatch\\.)?auth_backends|auth_mechanisms"
            + "|auth_cache\\.cached_backend|auth_oauth2\\.(algorithms|require_exp)|loopback_users(?!\\.guest$)"
            + "|default_(user|pass|user_tags|permissions)|ssl_cert_login_\\w+|management\\.disable_basic_auth"
            + "|(management\\.)?load_definitions|definitions\\.(import_backend|local)"
            + "|listeners|(management|prometheus)\\.(ssl\\.crl_check|\\w+\\.ip)"
            + "|(ssl_options|management\\.listener\\.ssl_opts|(management|prometheus)\\.ssl)"
            + "\\.(verify|verify_fun|fail_if_no_peer_cert|depth|sni_hosts|sni_fun))(\\..*)?");

    private static final String LINK_TLS = "for TLS between nodes, set cluster.ssl_options.*";
    private static final Map<String, String> UNSUPPORTED_FLAGS = Map.of(
            "-proto_dist", LINK_TLS,
            "-ssl_dist_opt", LINK_TLS,
            "-ssl_dist_optfile", LINK_TLS,
            "-setcookie", "set cluster.secret_file or RABBITMQ_ERLANG_COOKIE",
            "-name", "set nodename",
            "-sname", "set nodename",
            "-args_file", "move that file's arguments into the variable");

    private static final String UNQUOTED = "a word after a password or another secret";

    private final Settings.Builder settings;
    private final Problems problems;

    /** Whether the next argument of the variable that is being read may be a part of a secret. */
    private boolean followsSecret;

    ErlangSettings(Settings.Builder settings, Problems problems) {
        this.settings = settings;
        this.problems = problems;
    }

    static boolean isDocument(List<TextFile.Line> lines) {
        return DOCUMENT.matcher(joined(lines)).lookingAt();
    }

    private static String joined(List<TextFile.Line> lines) {
        return lines.stream().map(TextFile.Line::text).collect(Collectors.joining("\n"));
    }

    /** Applies a file in the format of advanced.config. */
    void applyFile(Path file) {
        read(file, parameter -> apply(file.toString(), parameter));
    }

    /**
     * Reports the settings of a rabbitmq.config, if it exists, without applying them. RabbitMQ too reads only one of
     * rabbitmq.config and rabbitmq.conf.
     */
    void skipFile(Path file) {
        String why = "this file is not read; rename it to advanced.config, or remove it";
        if (Files.isRegularFile(file)) {
            read(file, parameter -> parameter.values().forEach((key, value) -> skip(file.toString(), key, value, why)));
        }
    }

    private void read(Path file, Consumer<ErlangParameter> then) {
        try {
            TermReader reader = new TermReader(joined(TextFile.read(file).lines()));
            for (Term application : reader.hasNext() ? properties(reader.document()) : List.<Term>of()) {
                for (Term parameter : properties(application.value())) {
                    offer(file.toString(), application.name(), parameter.name(), parameter.value(), then);
                }
            }
        } catch (IOException e) {
            problems.error("cannot read the configuration file " + file + ": " + TextFile.reason(e));
        } catch (IllegalArgumentException e) {
            problems.error(file + ": " + e.getMessage());
        }
    }

    private static List<Term> properties(Term list) {
        if (!list.isList() || !list.items().stream().allMatch(Term::isProperty)) {
            throw new IllegalArgumentException("expected the form [{application, [{parameter, Value}]}].");
        }
        return list.items();
    }

    /** Applies a variable's arguments. Those with parameters look like {@code -APPLICATION NAME VALUE NAME VALUE}. */
    void applyArguments(String variable, String arguments) {
        followsSecret = false;
        Matcher argument = ARGUMENT.matcher(arguments);
        while (argument.find()) {
            String flag = argument.group(1);
            if (flag.startsWith("-") || flag.startsWith("+")) {
                applyFlag(variable, flag, argument.group(2).strip());
            } else {
                problems.warning(variable + ": the text before the first flag is ignored; remove any quotes around it");
            }
            followsSecret |= Secrets.isNamedIn(argument.group());
        }
    }

    private void applyFlag(String variable, String flag, String rest) {
        String name = flag.substring(1);
        if (RABBITMQ_APPLICATION.matcher(name).matches()
                || OTHER_APPLICATION.matcher(name).matches()) {
            followsSecret = false;
            applyParameters(variable, name, new TermReader(rest));
        } else if (flag.equals("-config")) {
            for (String file : rest.split("\\s+", -1)) {
                applyFile(Path.of(file.endsWith(".config") ? file : file + ".config"));
            }
        } else if (UNSUPPORTED_FLAGS.containsKey(flag)) {
            problems.missed(variable + ": " + flag, UNSUPPORTED_FLAGS.get(flag));
        } else {
            problems.ignored(variable + ": " + (followsSecret ? UNQUOTED : TextFile.visible(Secrets.hidden(flag))));
        }
    }

    private void applyParameters(String variable, String application, TermReader reader) {
        String lastQuotable = "";
        try {
            while (reader.hasNext()) {
                String name = Objects.requireNonNullElse(reader.next().text(), "");
                if (!reader.hasNext() && !lastQuotable.isEmpty()) {
                    throw new IllegalArgumentException("expected a value for the parameter that follows this one");
                }
                boolean isQuotable = !followsSecret;
                lastQuotable = isQuotable ? name : lastQuotable;
                followsSecret |= Secrets.isNamedIn(name);
                Term value = reader.argument();
                ErlangParameter parameter = new ErlangParameter(application, name, value);
                if (isQuotable || matters(parameter)) {
                    lastQuotable = name;
                    offer(variable, application, name, value, offered -> apply(variable, offered));
                } else {
                    parameter
                            .values()
                            .forEach((key, term) ->
                                    settings.register(variable, key, Objects.requireNonNullElse(term.text(), "")));
                    problems.missed(
                            variable + ": " + UNQUOTED,
                            "JumpMQ has no such setting; if it is a part of the secret, put that in double quotes");
                }
            }
        } catch (IllegalArgumentException e) {
            problems.error(variable + ": -" + application + " " + TextFile.visible(Secrets.hidden(lastQuotable)) + ": "
                    + e.getMessage());
        }
    }

    /** Whether a parameter changes one of JumpMQ's settings, or may restrict access. */
    private static boolean matters(ErlangParameter parameter) {
        return !parameter.replaced().isEmpty()
                || parameter.values().keySet().stream()
                        .anyMatch(key -> Options.ofKey(key) != null
                                || RESTRICTION.matcher(key).matches());
    }

    private void offer(String where, String application, String name, Term value, Consumer<ErlangParameter> then) {
        if (RABBITMQ_APPLICATION.matcher(application).matches()) {
            then.accept(new ErlangParameter(application, name, value));
        } else {
            problems.ignored(where + ": " + TextFile.visible(Secrets.hidden(application + "." + name)));
        }
    }

    private void apply(String where, ErlangParameter parameter) {
        parameter.replaced().forEach(settings::unset);
        parameter.values().forEach((key, value) -> {
            String text = Objects.requireNonNullElse(value.text(), "");
            Option<?> option = Options.ofKey(key);
            if (option != null && (value.text() == null || !accepts(option, text))) {
                skip(where, key, value, "it must be " + option.kind().allowed());
            } else if (option == null && (restricts(key, value) || isUnknown(key))) {
                skip(where, key, value, "JumpMQ has no equivalent setting");
            } else {
                settings.set(where, key, text);
                if (option != null) {
                    problems.note(
                            where + " sets " + key + "; remove it there to use the .conf files' value or the default");
                }
            }
        });
    }

    private static boolean accepts(Option<?> option, String text) {
        try {
            option.parse(text);
            return true;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    private static boolean isUnknown(String key) {
        return RabbitMqKeys.verdict(key, "").kind() == RabbitMqKeys.Kind.UNKNOWN;
    }

    private static boolean restricts(String key, Term value) {
        return RESTRICTION.matcher(key).matches() && !"false".equals(value.text());
    }

    private void skip(String where, String key, Term value, String why) {
        String setting = where + ": " + TextFile.visible(Secrets.hidden(key));
        if (restricts(key, value)) {
            problems.error(setting + " restricts access, so it cannot be ignored: " + why);
        } else {
            problems.missed(setting, why);
        }
    }
}

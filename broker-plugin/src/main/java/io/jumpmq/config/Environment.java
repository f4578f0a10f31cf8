package io.jumpmq.config;

import io.jumpmq.text.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads settings from environment variables: {@code JUMPMQ_} followed by a key in capitals with underscores for dots,
 * and RabbitMQ's own variables, including those of its container image. An invalid value or an unknown {@code JUMPMQ_}
 * variable stops the start. An unsupported RabbitMQ variable stops it only if that variable affects who can connect or
 * publish.
 */
final class Environment {
    static final String OURS = "JUMPMQ_";
    private static final String RABBITMQ = "RABBITMQ_";
    private static final String FILE = "_FILE";

    /** The variables that are not settings, because the launcher, the client commands or container images use them. */
    private static final Set<String> NO_SETTINGS = Set.of(
            "JUMPMQ_AMQP_URI",
            "JUMPMQ_CACERT",
            ClusterOptions.SECRET_VARIABLE,
            "JUMPMQ_CONFIG_FILE",
            "JUMPMQ_HOME",
            "JUMPMQ_JAVA_OPTS",
            "JUMPMQ_PASSWORD",
            "JUMPMQ_RUNTIME_DIR",
            "JUMPMQ_URI",
            "JUMPMQ_USERNAME",
            "JUMPMQ_VERSION");

    /**
     * The variables that Kubernetes and Docker links inject into every container if a service is named, for example,
     * jumpmq or rabbitmq. They look like settings, but are not.
     */
    private static final Pattern INJECTED_NAME =
            Pattern.compile(".*_SERVICE_HOST|.*_SERVICE_PORT(_.*)?|.*_PORT_\\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?");

    private static final Pattern INJECTED_VALUE = Pattern.compile("(tcp|udp|sctp)://.*");

    private static final Map<String, Option<?>> RABBITMQ_SETTINGS = Map.of(
            "RABBITMQ_DEFAULT_USER", Options.DEFAULT_USER,
            "RABBITMQ_DEFAULT_PASS", Options.DEFAULT_PASSWORD,
            "RABBITMQ_DEFAULT_VHOST", Options.DEFAULT_VHOST,
            "RABBITMQ_NODENAME", Options.NODE_NAME,
            "RABBITMQ_NODE_NAME", Options.NODE_NAME,
            "RABBITMQ_LOG_BASE", Options.LOG_DIRECTORY);

    /** The variables with Erlang VM arguments, in the order in which those appear on the VM's command line. */
    private static final List<String> ERLANG_ARGUMENTS = List.of(
            "ERL_AFLAGS",
            "RABBITMQ_SERVER_ERL_ARGS",
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS",
            "RABBITMQ_SERVER_START_ARGS",
            "ERL_FLAGS",
            "ERL_ZFLAGS");

    /** The variables for RabbitMQ's data directory, the most specific last. */
    private static final String[] DATA = {"RABBITMQ_DATA_DIR", "RABBITMQ_MNESIA_BASE", "RABBITMQ_MNESIA_DIR"};

    private final Map<String, String> environment;
    private final Settings.Builder settings;
    private final Problems problems;

    Environment(Map<String, String> environment, Settings.Builder settings, Problems problems) {
        this.environment = new TreeMap<>(environment);
        this.settings = settings;
        this.problems = problems;
    }

    void read() {
        ErlangSettings erlang = new ErlangSettings(settings, problems);
        ERLANG_ARGUMENTS.forEach(name -> erlang.applyArguments(name, given(name)));
        environment.forEach((name, value) -> {
            if (name.startsWith(RABBITMQ) && !isInjected(name, value)) {
                rabbitmq(name, value);
            }
        });
        readPlaces();
        environment.forEach((name, value) -> {
            if (name.startsWith(OURS) && !NO_SETTINGS.contains(name)) {
                if (!isInjected(name, value)) {
                    ours(name, value);
                } else if (Options.ofVariable(name) != null) {
                    problems.warning(
                            "The environment variable " + name
                                    + " is ignored: it looks like a variable that Kubernetes injects for a service of that name");
                }
            }
        });
    }

    private static boolean isInjected(String name, String value) {
        return INJECTED_NAME.matcher(name).matches()
                || (name.endsWith("_PORT") && INJECTED_VALUE.matcher(value).matches());
    }

    private void ours(String name, String value) {
        Option<?> option = Options.ofVariable(name);
        if (option != null) {
            settings.set(name, option.key(), value);
        } else if (!secretFromFile(name, Options.ofVariable(withoutFile(name)))) {
            problems.error(
                    "the environment variable " + name + " matches no setting; 'jumpmq config' lists all settings");
        }
    }

    private void rabbitmq(String name, String value) {
        Option<?> option = rabbitMqSetting(name);
        if (option != null) {
            // As in RabbitMQ, an empty variable counts as unset. The default user, password and virtual host are
            // exceptions, so that an empty password does not silently become "guest".
            if (!value.isEmpty() || Options.SECRETS.contains(option)) {
                settings.set(name, option.key(), value);
            }
        } else if (!secretFromFile(name, rabbitMqSetting(withoutFile(name)))) {
            new UnsupportedVariables(problems).report(name, value);
        }
    }

    /**
     * The option that one of RabbitMQ's variables sets, or null. RABBITMQ_PASSWORD is often meant for a client, so it
     * sets the default user's password only together with RABBITMQ_SECURE_PASSWORD=yes, as in Bitnami's Helm chart.
     */
    private @Nullable Option<?> rabbitMqSetting(String name) {
        return name.equals("RABBITMQ_PASSWORD")
                        && given("RABBITMQ_SECURE_PASSWORD").equals("yes")
                ? Options.DEFAULT_PASSWORD
                : RABBITMQ_SETTINGS.get(name);
    }

    private static String withoutFile(String name) {
        return name.endsWith(FILE) ? name.substring(0, name.length() - FILE.length()) : "";
    }

    /**
     * Reads the default user's name, password or virtual host from a file, such as a container's secret. A trailing
     * newline is removed.
     */
    private boolean secretFromFile(String name, @Nullable Option<?> option) {
        if (option == null || !Options.SECRETS.contains(option)) {
            return false;
        }
        String file = environment.getOrDefault(name, "");
        if (environment.containsKey(withoutFile(name))) {
            problems.error("both " + withoutFile(name) + " and " + name + " are set: unset one of them");
            return true;
        }
        try {
            settings.set(name, option.key(), TextFile.read(Path.of(file)).text().replaceFirst("\\R$", ""));
        } catch (IOException e) {
            problems.error(name + ": cannot read the file " + file + ": " + TextFile.reason(e));
        }
        return true;
    }

    /** Reads RabbitMQ's variables for the listener, the data directory and the log. */
    private void readPlaces() {
        String port = given("RABBITMQ_NODE_PORT");
        String host = given("RABBITMQ_NODE_IP_ADDRESS");
        if (!port.isEmpty() || !host.isEmpty()) {
            String address = (host.contains(":") ? "[" + host + "]" : host)
                    + (host.isEmpty() ? "" : ":")
                    + (port.isEmpty() ? "5672" : port);
            settings.set(
                    port.isEmpty() ? "RABBITMQ_NODE_IP_ADDRESS" : "RABBITMQ_NODE_PORT", Options.TCP.key(), address);
        }
        for (String name : DATA) {
            if (!given(name).isEmpty()) {
                // A subdirectory is used, because RabbitMQ's own files may be in that directory.
                settings.set(name, Options.DATA_DIRECTORY.key(), given(name) + "/jumpmq");
            }
        }
        String logs = given("RABBITMQ_LOGS");
        if (logs.equals("-") || logs.equals("-stderr")) {
            settings.set("RABBITMQ_LOGS", Options.LOG_CONSOLE.key(), "true");
            settings.set("RABBITMQ_LOGS", Options.LOG_FILE.key(), "false");
        } else if (!logs.isEmpty()) {
            settings.set(
                    "RABBITMQ_LOGS",
                    Options.LOG_FILE.key(),
                    Path.of(logs).toAbsolutePath().toString());
        }
    }

    private String given(String name) {
        String value = environment.getOrDefault(name, "");
        return isInjected(name, value) ? "" : value;
    }
}

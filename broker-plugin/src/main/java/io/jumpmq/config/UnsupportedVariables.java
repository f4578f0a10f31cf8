package io.jumpmq.config;

import io.jumpmq.management.api.nodes.RabbitMqPlugins;
import io.jumpmq.text.TextFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Reports those of RabbitMQ's environment variables that set nothing in JumpMQ, and says what to use instead. */
final class UnsupportedVariables {
    /** Variables that concern only RabbitMQ's internals, or that other code reads. */
    private static final Pattern WITHOUT_EFFECT = Pattern.compile("RABBITMQ_(DATA_DIR|MNESIA_BASE|MNESIA_DIR|LOGS"
            + "|NODE_PORT|NODE_IP_ADDRESS|CONFIG_FILES?|VERSION|HOME|PGP_KEY_ID|KEEP_PID_FILE_ON_EXIT"
            + "|ERL(ANG)?_COOKIE|ERL_COOKIE_FILE|SECURE_PASSWORD|USE_LONGNAME|PLUGINS_DIR|PLUGINS_EXPAND_DIR|SERVER_.*|CTL_.*|CLI_.*"
            + "|IO_THREAD_POOL_SIZE|MAX_NUMBER_OF_(PROCESSES|ATOMS)|DISTRIBUTION_BUFFER_SIZE|SCHEDULER_BIND_TYPE"
            + "|(FORCED_)?FEATURE_FLAGS.*|MOTD_FILE|SCHEMA_DIR|GENERATED_CONFIG_DIR|QUORUM_DIR|STREAM_DIR|UPGRADE_LOG"
            + "|PRODUCT_(NAME|VERSION)|DEFAULT_ALLOC_ARGS|ALLOC_ARGS|BOOT_MODULE|SYS_PREFIX|SCRIPTS_DIR|EXT_DIR|BASE"
            + "|ADVANCED_CONFIG_FILE|SERVICENAME|CONSOLE_LOG|BUILD.*)");

    /** Variables that affect who can connect or publish, and so must not be ignored. */
    private static final Pattern GRAVE =
            Pattern.compile("RABBITMQ_(DEFAULT_.*|SSL_.*|MANAGEMENT_SSL_.*|VM_MEMORY_HIGH_WATERMARK)");

    private static final Pattern PLUGIN = Pattern.compile("\\b[a-z]\\w*");

    private final Problems problems;

    UnsupportedVariables(Problems problems) {
        this.problems = problems;
    }

    void report(String name, String value) {
        switch (name) {
            case "RABBITMQ_PID_FILE" ->
                warn(
                        name,
                        ": it writes no PID file. 'jumpmq ctl await_startup' waits for the start, and"
                                + " 'jumpmq ctl status' prints the PID");
            case "RABBITMQ_DIST_PORT" ->
                warn(name, ": set " + ClusterOptions.PORT.key() + " to choose the port between nodes");
            case "RABBITMQ_ENABLED_PLUGINS" -> reportPlugins(name, value);
            case "RABBITMQ_ENABLED_PLUGINS_FILE" -> reportPluginsFile(name, Path.of(value));
            default -> reportOther(name);
        }
    }

    private void reportOther(String name) {
        if (WITHOUT_EFFECT.matcher(name).matches()) {
            return;
        }
        if (GRAVE.matcher(name).matches()) {
            problems.error("the environment variable " + name + " is not supported: unset it and " + remedy(name));
        } else {
            warn(name, "");
        }
    }

    private void warn(String name, String advice) {
        problems.warning("The environment variable " + name + " has no effect in JumpMQ" + advice);
    }

    private static String remedy(String name) {
        if (name.equals("RABBITMQ_VM_MEMORY_HIGH_WATERMARK")) {
            return "set " + Options.MEMORY_SHARE.key() + " or " + Options.MEMORY_BYTES.key()
                    + " in the configuration file";
        }
        String key = name.toLowerCase(Locale.ROOT)
                .replace("rabbitmq_management_ssl_", "management.ssl.")
                .replace("rabbitmq_ssl_", "ssl_options.");
        return Options.ofKey(key) == null
                ? "use the equivalent setting in the configuration file; 'jumpmq config' lists all settings"
                : "set " + key + " in the configuration file";
    }

    private void reportPluginsFile(String name, Path file) {
        if (!Files.isRegularFile(file)) {
            return; // In RabbitMQ, a missing file enables no plugin.
        }
        try {
            reportPlugins(name, TextFile.read(file).text().replaceAll("%.*", ""));
        } catch (IOException e) {
            warn(name, ", and its file cannot be read: " + TextFile.reason(e));
        }
    }

    private void reportPlugins(String name, String list) {
        List<String> missing = PLUGIN.matcher(list)
                .results()
                .map(MatchResult::group)
                .filter(RabbitMqPlugins::isMissing)
                .distinct()
                .toList();
        if (!missing.isEmpty()) {
            warn(
                    name,
                    ", which does not have these plugins: " + String.join(", ", missing)
                            + ". See \"Missing features\" in docs/reference/compatibility.md");
        }
    }
}

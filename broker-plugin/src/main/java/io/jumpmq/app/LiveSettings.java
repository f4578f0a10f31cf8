package io.jumpmq.app;

import io.jumpmq.app.logging.LogSettings;
import io.jumpmq.config.Option;
import io.jumpmq.config.Options;
import io.jumpmq.config.Settings;
import io.jumpmq.management.node.Node;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The settings of a running broker: those that it started with, and operators' changes, which last until it restarts.
 */
final class LiveSettings {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");
    /** The largest share of the heap that messages may use, whatever is configured. The broker needs the rest. */
    private static final double MAX_HEAP_SHARE = 0.9;

    private final Settings started;
    private final Map<String, String> described;
    private final Map<String, String> changed = new ConcurrentHashMap<>();

    LiveSettings(Settings started) {
        this.started = started;
        this.described = started.described();
    }

    /** All settings, by key. */
    Map<String, String> all() {
        Map<String, String> all = new LinkedHashMap<>(described);
        all.putAll(changed);
        return all;
    }

    /** The keys of the settings that were set explicitly. */
    Set<String> chosen() {
        Set<String> keys = new HashSet<>(started.chosen());
        keys.addAll(changed.keySet());
        return keys;
    }

    /** Forgets the operators' changes when the broker restarts. The log level belongs to the process, so it stays. */
    void forget() {
        changed.keySet().removeIf(key -> !key.equals(Options.LOG_DEFAULT_LEVEL.key()));
    }

    /**
     * Changes one setting.
     *
     * @throws IllegalArgumentException if it cannot be changed while the broker runs, or the value is invalid
     */
    void set(Node node, String key, String value) {
        long heap = Runtime.getRuntime().maxMemory();
        if (key.equals(Options.MEMORY_SHARE.key())) {
            node.memory().limit((long) (heap * parsed(Options.MEMORY_SHARE, value)));
            changed.remove(Options.MEMORY_BYTES.key());
        } else if (key.equals(Options.MEMORY_BYTES.key())) {
            node.memory().limit(Math.min(parsed(Options.MEMORY_BYTES, value), (long) (heap * MAX_HEAP_SHARE)));
        } else if (key.equals(Options.DISK_FREE.key())) {
            node.broker().store().limitDisk(parsed(Options.DISK_FREE, value));
        } else if (key.equals(Options.DISK_FREE_SHARE.key())) {
            node.broker().store().limitDisk(ServerCommand.diskFree(parsed(Options.DISK_FREE_SHARE, value)));
            changed.remove(Options.DISK_FREE.key());
        } else if (key.equals(Options.LOG_DEFAULT_LEVEL.key())) {
            String level = parsed(Options.LOG_DEFAULT_LEVEL, value);
            // Logged before the new level can suppress it.
            LOG.warn("Log level set to '{}' at an operator's request", level);
            LogSettings.limit(level);
        } else {
            throw new IllegalArgumentException(
                    key + " cannot be changed at runtime: set it in the configuration file and restart the node");
        }
        changed.put(key, value);
    }

    private static <T> T parsed(Option<T> option, String value) {
        try {
            return option.parse(value);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(option.key() + " = " + value + ": " + e.getMessage(), e);
        }
    }
}

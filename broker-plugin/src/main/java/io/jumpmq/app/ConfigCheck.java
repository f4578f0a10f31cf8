package io.jumpmq.app;

import io.jumpmq.app.cluster.ClusterSettings;
import io.jumpmq.app.cluster.SecretFile;
import io.jumpmq.app.logging.LogSettings;
import io.jumpmq.app.startup.NodeName;
import io.jumpmq.config.ClusterOptions;
import io.jumpmq.config.ConfigException;
import io.jumpmq.config.Options;
import io.jumpmq.config.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Finds everything in a configuration that would keep a node from starting, by running the same code as a real start.
 * It opens no port and writes no file. Warnings go to the log, as they do at startup.
 */
final class ConfigCheck {
    /** The secret that the check uses if the secret file does not exist yet. */
    private static final String STAND_IN_SECRET = "a stand-in that no node uses";

    private interface Step {
        void run() throws IOException;
    }

    private final Settings settings;
    private final Map<String, String> environment;
    private final Set<String> errors = new LinkedHashSet<>();

    ConfigCheck(Settings settings, Map<String, String> environment) {
        this.settings = settings;
        this.environment = environment;
    }

    /** The errors that would stop the start, one line each. */
    List<String> errors() {
        errors.addAll(settings.errors());
        checkListeners();
        passes(() -> LoginSettings.backends(settings));
        passes(this::checkCluster);
        ServerCommand.messageMemory(settings);
        MessageSizes.warnIfLowered(settings);
        requireWritable(Options.DATA_DIRECTORY.key(), Path.of(settings.get(Options.DATA_DIRECTORY)), true);
        new LogSettings(settings).file().ifPresent(file -> requireWritable(Options.LOG_FILE.key(), file, false));
        passes(this::checkPluginsAndDefinitions);
        return List.copyOf(errors);
    }

    private boolean passes(Step step) {
        try {
            step.run();
            return true;
        } catch (IOException | ConfigException | IllegalArgumentException e) {
            String.valueOf(e.getMessage()).lines().forEach(errors::add);
            return false;
        }
    }

    private void checkListeners() {
        List<Listener> all = new ArrayList<>();
        for (Listener.Service service : Listener.Service.values()) {
            passes(() -> all.addAll(new ListenerSettings(settings, null).wanted(service)));
        }
        for (int i = 0; i < all.size(); i++) {
            Listener listener = all.get(i);
            if (listener.address().isUnresolved()) {
                errors.add("cannot listen on " + listener.address().getHostString() + ": unknown host");
            } else if (all.subList(0, i).stream().anyMatch(other -> collide(listener, other))) {
                errors.add("two listeners are set to port " + listener.address().getPort());
            }
        }
    }

    private static boolean collide(Listener a, Listener b) {
        return a.address().getPort() != 0
                && a.address().getPort() == b.address().getPort()
                && !b.address().isUnresolved()
                && (a.address().equals(b.address())
                        || a.address().getAddress().isAnyLocalAddress()
                        || b.address().getAddress().isAnyLocalAddress());
    }

    /**
     * Checks the cluster settings. A start creates a missing secret file if its node founds the cluster, so the check
     * uses a stand-in secret to avoid writing one.
     */
    private void checkCluster() throws IOException {
        Path missing = settings.find(ClusterOptions.SECRET_FILE)
                .map(Path::of)
                .filter(Files::notExists)
                .orElse(null);
        Map<String, String> variables = new HashMap<>(environment);
        Settings checked = settings;
        if (missing != null && variables.putIfAbsent(ClusterOptions.SECRET_VARIABLE, STAND_IN_SECRET) == null) {
            checked = settings.without(ClusterOptions.SECRET_FILE);
        }
        ClusterSettings cluster = ClusterSettings.of(checked, variables, null, NodeName.of(settings));
        if (cluster == null) {
            return;
        }
        if (missing != null && cluster.discovery().mayFound()) {
            requireWritable(ClusterOptions.SECRET_FILE.key(), missing, false);
        } else if (missing != null) {
            new SecretFile(missing).read(false);
        }
    }

    /** Reports an error unless the path is writable or can be created. */
    private void requireWritable(String key, Path path, boolean directory) {
        Path wanted = path.toAbsolutePath();
        Path existing = wanted;
        while (!Files.exists(existing) && existing.getParent() != null) {
            existing = existing.getParent();
        }
        boolean needsDirectory = directory || !existing.equals(wanted);
        if (Files.isDirectory(existing) != needsDirectory) {
            errors.add(key + ": " + existing + (needsDirectory ? " is not a directory" : " is a directory"));
        } else if (!Files.isWritable(existing)) {
            errors.add(key + ": cannot write " + wanted + ": this user has no permission for " + existing);
        }
    }

    /**
     * Loads the plugins and imports the definitions into a temporary in-memory broker without listeners, because
     * definitions can be validated only by applying them.
     */
    private void checkPluginsAndDefinitions() {
        JumpMq.Builder trial = ServerCommand.newBroker(settings).port(-1).threads(1);
        List<Path> files = DefinitionFiles.of(settings);
        long unreadable = files.stream()
                .filter(file -> !passes(() -> trial.definitions.add(DefinitionFiles.read(file))))
                .count();
        if (unreadable > 0) {
            trial.definitions.clear(); // Import none: a readable file may depend on an unreadable one.
        }
        if (!trial.definitions.isEmpty() || trial.pluginsDirectory != null) {
            trial.start().close();
        }
    }
}

package io.jumpmq.app.plugins;

import io.jumpmq.broker.exchange.ModulusHashExchange;
import io.jumpmq.broker.exchange.RandomExchange;
import io.jumpmq.management.node.Node;
import io.jumpmq.plugin.ExchangeType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The available exchange types: the built-in ones, those on the class path, and those from the jars in the plugins
 * directory.
 */
public final class Plugins implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.plugins");

    /** The prefix of Kubernetes' own entries in a ConfigMap or Secret volume, such as {@code ..data}. */
    private static final String VOLUME_ENTRY = "..";

    private final List<ExchangeType> types = new ArrayList<>();

    /**
     * The built-in types that earlier releases offered only as plugins. An installed plugin of the same name takes
     * precedence, so that keys are still routed to the same queues.
     */
    private final List<ExchangeType> replaceable = new ArrayList<>();

    private final List<PluginJar> jars = new ArrayList<>();

    /** The provider of each type, as it is named in error messages. */
    private final Map<String, String> broughtBy = new TreeMap<>();

    private final Set<String> problems = new LinkedHashSet<>();

    private Plugins() {
        for (ExchangeType type : ServiceLoader.load(ExchangeType.class)) {
            if (type instanceof ModulusHashExchange || type instanceof RandomExchange) {
                replaceable.add(type);
            } else {
                types.add(type);
                broughtBy.put(type.name(), "JumpMQ itself");
            }
        }
    }

    /**
     * Loads all jars of a directory, in the order of their names. One unusable jar fails the start, because the
     * exchanges of its types could not route.
     *
     * @param directory null if there are no plugins
     * @throws IllegalArgumentException with one line for each problem
     */
    public static Plugins load(@Nullable Path directory) {
        Plugins plugins = new Plugins();
        try {
            if (directory != null) {
                plugins.loadFrom(directory);
            }
        } catch (IOException e) {
            plugins.problems.add("cannot read the plugins directory " + directory + ": " + e);
        }
        if (!plugins.problems.isEmpty()) {
            plugins.close();
            throw new IllegalArgumentException(String.join("\n", plugins.problems));
        }
        return plugins;
    }

    private void loadFrom(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            problems.add("the plugins directory " + directory + " does not exist");
            return;
        }
        try (Stream<Path> files =
                Files.list(directory).filter(file -> !fileName(file).startsWith(VOLUME_ENTRY))) {
            for (Path file :
                    files.sorted(Comparator.comparing(Plugins::fileName)).toList()) {
                if (!fileName(file).endsWith(".jar") || Files.isDirectory(file)) {
                    LOG.warn("Ignoring {} in the plugins directory: it is not a .jar file", file);
                } else if (!Files.isRegularFile(file)) {
                    problems.add(
                            "the plugin " + file
                                    + " is not a regular file, perhaps a broken symbolic link: replace it with the jar, or remove it");
                } else if (isGuarded(directory, file) && isGuarded(file, file)) {
                    add(file);
                }
            }
        }
    }

    /**
     * Checks that other users cannot change a jar through {@code path}, which is the jar or its directory, and records
     * a problem if they can. A world-writable path is accepted on a read-only mount, which is how Kubernetes provides
     * volumes. The volume may be writable elsewhere, so the jar must then have a trusted owner.
     */
    private boolean isGuarded(Path path, Path jar) throws IOException {
        PosixFileAttributeView view = Files.getFileAttributeView(path, PosixFileAttributeView.class);
        if (view == null || !view.readAttributes().permissions().contains(PosixFilePermission.OTHERS_WRITE)) {
            return true;
        }
        if (!Files.isWritable(path) && hasTrustedOwner(jar)) {
            return true;
        }
        problems.add(path + " is world-writable, and plugins run inside the server: run chmod o-w " + path
                + ", or mount it read-only with jars that root or the server's user owns");
        return false;
    }

    /** Whether a file belongs to root or to the user of this process. */
    public static boolean hasTrustedOwner(Path path) {
        try {
            Object owner = Files.getAttribute(path, "unix:uid");
            return owner.equals(0) || owner.equals(Files.getAttribute(Path.of("/proc/self"), "unix:uid"));
        } catch (IOException | UnsupportedOperationException | IllegalArgumentException e) {
            return true; // Not on Linux.
        }
    }

    private static String fileName(Path file) {
        return String.valueOf(file.getFileName());
    }

    private void add(Path file) {
        try {
            PluginJar jar = PluginJar.open(file);
            jars.add(jar);
            for (ExchangeType type : jar.types()) {
                String other = broughtBy.putIfAbsent(type.name(), fileName(file));
                if (other != null) {
                    throw new PluginJar.UnusableException("provides the exchange type '" + type.name() + "', which "
                            + other + " already provides: remove one of them");
                }
                types.add(type);
            }
        } catch (PluginJar.UnusableException e) {
            problems.add("the plugin " + file + " " + e.getMessage());
        }
    }

    /** All exchange types. */
    public List<ExchangeType> types() {
        return Stream.concat(replaceable.stream().filter(type -> !broughtBy.containsKey(type.name())), types.stream())
                .toList();
    }

    /** Describes the loaded jars for the management API. */
    public List<Node.Plugin> described() {
        return jars.stream()
                .map(jar -> new Node.Plugin(
                        jar.name(),
                        jar.version(),
                        jar.file(),
                        jar.types().stream().map(ExchangeType::name).toList(),
                        jar::routingFailures))
                .toList();
    }

    /** Closes the jars. Call it only when no exchange can route any more. */
    @Override
    public void close() {
        jars.forEach(PluginJar::close);
    }
}

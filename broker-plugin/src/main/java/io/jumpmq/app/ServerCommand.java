package io.jumpmq.app;

import com.sun.management.OperatingSystemMXBean;
import io.jumpmq.app.cluster.ClusterSettings;
import io.jumpmq.app.cluster.ExcludedException;
import io.jumpmq.app.cluster.Resolver;
import io.jumpmq.app.logging.LogSettings;
import io.jumpmq.app.logging.RecentLog;
import io.jumpmq.app.plugins.Plugins;
import io.jumpmq.app.startup.NodeName;
import io.jumpmq.broker.heap.HeapGuard;
import io.jumpmq.cli.common.InertWriter;
import io.jumpmq.cli.http.LocalLoginFiles;
import io.jumpmq.config.ConfigException;
import io.jumpmq.config.Options;
import io.jumpmq.config.Settings;
import io.jumpmq.management.Cors;
import io.jumpmq.security.Permission;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.store.StoreSettings;
import io.jumpmq.store.StoreSettings.OnDamage;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code jumpmq server}: runs a broker until a signal or an operator stops it. */
@Command(
        name = "server",
        description = {
            "Runs the broker until it receives SIGTERM or Ctrl-C.",
            "Durable queues and persistent messages are stored in the data directory, ./data by default."
        },
        mixinStandardHelpOptions = true,
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:clean shutdown",
            "2:startup failed, or the node was removed from its cluster",
            "3:the disk failed, or the data directory was removed at runtime",
            "4:the JVM ran out of memory",
            "5:a thread was stuck for 60 s, or the shutdown could not finish",
            "70:internal error"
        },
        footer = {
            "",
            "'jumpmq config' prints a configuration file with all settings explained; 'jumpmq config check FILE' checks one."
        })
final class ServerCommand implements Callable<Integer> {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");
    private static final String GUEST = "guest";

    /** The exit code after a disk failure. The node exits at once, since it must not confirm any further message. */
    private static final int STORE_FAILED = 3;

    /** The exit code when the server cannot start with its configuration, or has been removed from its cluster. */
    private static final int REFUSED = 2;

    /** The exit code after an internal error, as in the other commands. */
    private static final int DEFECT = 70;
    /**
     * The exit code after a JVM error, such as running out of memory, that affects more than one connection or request.
     */
    private static final int MACHINE_FAILED = 4;

    /** It is computed in advance, because there may be no memory when it is needed. */
    private static final String LARGER_HEAP =
            HeapGuard.heapOptionFor(Runtime.getRuntime().maxMemory());

    /** The largest share of the heap that messages may use, whatever is configured. The broker needs the rest. */
    private static final double MAX_HEAP_SHARE = 0.9;

    /**
     * Publishers wait for the disk once this many bytes are unflushed. Messages that wait for the store's writer stay in
     * the heap, and the collector moves those that its survivor regions cannot hold to the old generation.
     */
    private static final long MAX_UNFLUSHED_BYTES = 8 << 20;

    @Mixin
    private ProcessOptions options = new ProcessOptions();

    @Option(names = "--data-dir", paramLabel = "DIRECTORY", description = "Data directory. Default: ./data.")
    private @Nullable String dataDirectory;

    @Override
    public Integer call() {
        return serve(this::settings, options.host(), UnaryOperator.identity());
    }

    /**
     * Runs a broker until a signal or an operator stops it, and returns the exit code.
     *
     * @param host the address for all listeners; null if each has its own
     * @param role adjusts the builder; {@code jumpmq router} uses it to make the broker a router
     */
    @SuppressWarnings("SystemOut") // Scripts wait for the banner.
    static int serve(Supplier<Settings> sources, @Nullable String host, UnaryOperator<JumpMq.Builder> role) {
        long started = System.nanoTime();
        Thread.setDefaultUncaughtExceptionHandler(ServerCommand::onDeath);
        ServerProcess process = new ServerProcess();
        JumpMq broker = null;
        HttpPaths paths;
        try {
            Settings settings = sources.get();
            paths = httpPaths(settings);
            RecentLog recent = new LogSettings(settings).apply();
            MessageSizes.warnIfLowered(settings);
            ListenerSettings.limitRenegotiation(settings);
            JumpMq.Builder builder = role.apply(builder(settings, host, System.getenv(), Resolver.SYSTEM));
            builder.ownsHeap = true;
            broker = builder.recentLog(recent::lines)
                    .localLogin(LocalLoginFiles.of(System.getenv()))
                    .giveUpUpon(process.stopped())
                    .onHang(ServerProcess::haltHung)
                    .onDefect(defect -> process.end(defect instanceof ExcludedException ? REFUSED : DEFECT))
                    .start();
        } catch (UncheckedIOException e) {
            return refuse(String.valueOf(
                    e.getCause() == null ? e.getMessage() : e.getCause().getMessage()));
        } catch (ConfigException | IllegalArgumentException e) {
            return refuse(String.valueOf(e.getMessage()));
        } catch (OutOfMemoryError | CompletionException e) {
            Throwable failure = e instanceof CompletionException ? e.getCause() : e;
            if (failure instanceof OutOfMemoryError) {
                giveUp(failure);
            }
            throw e;
        } finally {
            if (broker == null) {
                process.giveUp();
            }
        }
        List<String> listening = new ArrayList<>();
        broker.listeners().forEach(listener -> listening.add(listener.described(paths)));
        LogSettings.flush();
        // Print the banner with one write. printf writes each part separately, and log lines of other threads could
        // land between them.
        System.out.print("JumpMQ is ready: " + String.join(", ", listening) + " ("
                + (System.nanoTime() - started) / 1_000_000 + " ms)" + System.lineSeparator());
        LOG.info("Server startup complete"); // Testcontainers and scripts wait for this RabbitMQ log line.
        Systemd.notifyReady();
        MemoryRelease.start(broker::heldBytes);
        return process.serve(broker);
    }

    /**
     * Logs an uncaught exception, and exits the process on an {@link Error}. After other exceptions the process
     * continues, because thread pools replace their dead threads.
     */
    private static void onDeath(Thread thread, Throwable failure) {
        if (failure instanceof Error) {
            giveUp(failure);
        }
        LOG.error("Internal error: uncaught exception in thread {}. Please report this.", thread.getName(), failure);
    }

    /**
     * Halts the process at once, since its state may be inconsistent. It halts even if there is no memory left to log
     * the error.
     */
    private static void giveUp(Throwable failure) {
        try {
            LOG.error(
                    "Fatal JVM error; exiting with code {}. Confirmed messages are on disk: restart the node, with a"
                            + " larger heap (JUMPMQ_JAVA_OPTS={}) if it runs out of memory again or at its start.",
                    MACHINE_FAILED,
                    LARGER_HEAP,
                    failure);
        } finally {
            ServerProcess.halt(MACHINE_FAILED);
        }
    }

    private static void onStoreFailure(Throwable failure) {
        if (failure instanceof VirtualMachineError) {
            giveUp(failure);
        }
        ServerProcess.halt(STORE_FAILED);
    }

    /** The memory that messages may use, limited to what fits into the heap. */
    static long messageMemory(Settings settings) {
        long heap = Runtime.getRuntime().maxMemory();
        long max = (long) (heap * MAX_HEAP_SHARE);
        long wanted =
                settings.find(Options.MEMORY_BYTES).orElseGet(() -> (long) (heap * settings.get(Options.MEMORY_SHARE)));
        if (wanted > max) {
            LOG.warn(
                    "{} = {} is too large for the JVM heap of {} bytes (-Xmx); using {} bytes instead.",
                    Options.MEMORY_BYTES.key(),
                    wanted,
                    heap,
                    max);
        }
        return Math.min(wanted, max);
    }

    private static int refuse(String reason) {
        LogSettings.errorInFile("The node cannot start: " + reason);
        LogSettings.flush();
        System.err.println("jumpmq: " + InertWriter.escape(reason).replace("\n", "\njumpmq: "));
        return REFUSED;
    }

    private Settings settings() {
        Settings.Builder settings = options.sources();
        ProcessOptions.apply(settings, "--data-dir", Options.DATA_DIRECTORY, dataDirectory);
        return settings.build();
    }

    /**
     * A builder with only the settings that imported definitions can depend on: the default virtual host, the default
     * user and the plugins.
     */
    static JumpMq.Builder newBroker(Settings settings) {
        JumpMq.Builder builder = JumpMq.builder()
                .withoutUsers()
                .vhost(settings.get(Options.DEFAULT_VHOST))
                .user(settings.get(Options.DEFAULT_USER), settings.get(Options.DEFAULT_PASSWORD), tags(settings))
                .permission(Permission.of(
                        settings.get(Options.DEFAULT_CONFIGURE),
                        settings.get(Options.DEFAULT_WRITE),
                        settings.get(Options.DEFAULT_READ)));
        settings.find(Options.DEFAULT_QUEUE_TYPE).ifPresent(builder::defaultQueueType);
        pluginsDirectory(settings).ifPresent(builder::pluginsDirectory);
        return builder;
    }

    /** The broker that the settings describe. */
    static JumpMq.Builder builder(
            Settings settings, @Nullable String host, Map<String, String> environment, Resolver resolver) {
        JumpMq.Builder builder = newBroker(settings)
                .settings(settings)
                .loopbackUsers(loopbackUsers(settings))
                .mechanisms(LoginSettings.of(settings))
                .backends(LoginSettings.backends(settings))
                .maxConnections(settings.get(Options.CONNECTION_MAX))
                .messageMemory(messageMemory(settings))
                .connections(new ConnectionSettings(
                        settings.get(Options.FRAME_MAX),
                        settings.get(Options.CHANNEL_MAX),
                        settings.get(Options.HEARTBEAT),
                        settings.get(Options.MAX_MESSAGE_SIZE),
                        settings.get(Options.HANDSHAKE_TIMEOUT),
                        settings.get(Options.SEND_TIMEOUT),
                        settings.get(Options.CONSUMER_TIMEOUT),
                        settings.get(Options.OLD_ADDRESSES),
                        settings.find(Options.CONSUMER_MAX).orElse(0)))
                .keepAlive(settings.get(Options.KEEPALIVE));
        boolean interval = settings.get(Options.STORE_SYNC).equals("interval");
        builder.dataDirectory(Path.of(settings.get(Options.DATA_DIRECTORY)))
                .store(new StoreSettings(
                        settings.get(Options.STORE_SEGMENT),
                        interval ? Duration.ofMillis(settings.get(Options.STORE_INTERVAL)) : Duration.ZERO,
                        diskFreeLimit(settings),
                        MAX_UNFLUSHED_BYTES,
                        OnDamage.valueOf(settings.get(Options.STORE_ON_DAMAGE).toUpperCase(Locale.ROOT))))
                .onStoreFailure(ServerCommand::onStoreFailure)
                .onFatal(ServerCommand::giveUp);
        settings.find(Options.THREADS).ifPresent(builder::threads);
        builder.rabbitMqVersion(settings.get(Options.RABBITMQ_VERSION));
        builder.defaultDeliveryLimit(settings.get(Options.DEFAULT_DELIVERY_LIMIT));
        builder.writeBehind(settings.get(Options.STORE_WRITE_BEHIND));
        builder.shovelConnections(settings.get(Options.SHOVEL_CONNECTIONS));
        builder.port(-1).proxyProtocol(settings.get(Options.PROXY_PROTOCOL));
        new ListenerSettings(settings, host).wanted().forEach(builder::listen);
        settings.find(Options.CLUSTER_NAME).ifPresent(builder::clusterName);
        String name = NodeName.of(settings);
        ClusterSettings cluster = ClusterSettings.of(settings, environment, host, name, resolver);
        if (cluster != null) {
            builder.cluster(cluster);
        }
        builder.exactNodeName(name)
                .cors(new Cors(
                        Set.copyOf(settings.members(Options.CORS_ORIGINS).values()),
                        settings.get(Options.CORS_MAX_AGE)))
                .httpPaths(httpPaths(settings));
        DefinitionFiles.of(settings).forEach(file -> builder.definitions.add(DefinitionFiles.read(file)));
        builder.skipsUnchangedDefinitions = settings.get(Options.DEFINITIONS_SKIP);
        settings.warnings().forEach(LOG::warn);
        settings.ignored().forEach(key -> LOG.info("{} has no effect in JumpMQ and is ignored", key));
        return builder;
    }

    /**
     * The plugins directory. A configured one must exist, whereas the default one beside the data directory is
     * optional.
     */
    private static Optional<Path> pluginsDirectory(Settings settings) {
        Path data = Path.of(settings.get(Options.DATA_DIRECTORY)).toAbsolutePath();
        return settings.find(Options.PLUGINS_DIRECTORY)
                .map(Path::of)
                .or(() -> Optional.of(data.resolveSibling("plugins")).filter(ServerCommand::isOwnDirectory));
    }

    /**
     * Whether a directory has a trusted owner. In a shared location such as /tmp, another user's directory must not
     * supply plugins.
     */
    private static boolean isOwnDirectory(Path path) {
        if (!Files.isDirectory(path)) {
            return false;
        }
        boolean own = Plugins.hasTrustedOwner(path);
        if (!own) {
            LOG.warn(
                    "Not loading plugins from {}: it is owned by another user. Pass --plugins-dir to load them anyway",
                    path);
        }
        return own;
    }

    private static long diskFreeLimit(Settings settings) {
        Double share = settings.find(Options.DISK_FREE_SHARE).orElse(null);
        if (share == null || settings.isSet(Options.DISK_FREE)) {
            return settings.get(Options.DISK_FREE);
        }
        return diskFree(share);
    }

    /** Converts a relative free disk space limit, which is a multiple of the machine's memory, to bytes. */
    static long diskFree(double share) {
        OperatingSystemMXBean system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
        return (long) (system.getTotalMemorySize() * share);
    }

    private static String[] tags(Settings settings) {
        Map<String, Boolean> tags = settings.members(Options.DEFAULT_TAGS);
        return tags.isEmpty()
                ? new String[] {"administrator"}
                : tags.entrySet().stream()
                        .filter(Map.Entry::getValue)
                        .map(Map.Entry::getKey)
                        .toArray(String[]::new);
    }

    private static HttpPaths httpPaths(Settings settings) {
        return new HttpPaths(settings.get(Options.MANAGEMENT_PATH), settings.get(Options.PROMETHEUS_PATH));
    }

    static Set<String> loopbackUsers(Settings settings) {
        Set<String> users = new HashSet<>();
        if (settings.find(Options.NO_LOOPBACK_USERS).isEmpty()) {
            users.add(GUEST);
            settings.members(Options.LOOPBACK_USERS).forEach((name, only) -> {
                if (only) {
                    users.add(name);
                } else {
                    users.remove(name);
                }
            });
        }
        return users;
    }
}

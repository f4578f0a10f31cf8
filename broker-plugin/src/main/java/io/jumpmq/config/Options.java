package io.jumpmq.config;

import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All settings. Those shared with RabbitMQ have its names and meanings, and most have its defaults. JumpMQ's own begin
 * with {@code jumpmq.} or {@code cluster.}.
 */
public final class Options {
    private static final int MAX_PORTABLE_INT = 65_535;
    private static final long TEN_YEARS_MILLIS = 315_360_000_000L;

    public static final Option<Address> TCP = new Option<>(
            "listeners.tcp.default",
            Kind.address(),
            new Address("", 5672),
            "The AMQP listener. none disables it; port 0 picks a free port.");

    public static final Option<Address> MORE_TCP = new Option<>(
            "listeners.tcp.*", Kind.address(), null, "Additional AMQP listeners: listeners.tcp.1, listeners.tcp.2, …");

    public static final Option<String> NO_TCP = new Option<>(
            "listeners.tcp", Kind.choice("none"), null, "Set to none to disable all plain (non-TLS) AMQP listeners.");

    public static final Option<String> NO_TLS = new Option<>(
            "listeners.ssl", Kind.choice("none"), null, "Set to none to disable all AMQPS (TLS) listeners.");

    public static final Option<Address> MORE_TLS = new Option<>(
            "listeners.ssl.*",
            Kind.address(),
            null,
            "Additional AMQPS (TLS) listeners: listeners.ssl.1, listeners.ssl.2, …");

    public static final Option<Address> TLS = new Option<>(
            "listeners.ssl.default",
            Kind.address(),
            Address.NONE,
            "The AMQPS (TLS) listener, usually on port 5671. Requires ssl_options.certfile and "
                    + "ssl_options.keyfile.");

    public static final TlsOptions TLS_OPTIONS = TlsOptions.under("ssl_options");

    public static final Option<Boolean> PROXY_PROTOCOL = new Option<>(
            "proxy_protocol",
            Kind.truth(),
            false,
            "Whether AMQP and AMQPS connections must begin with a PROXY protocol header (version 1 or 2), which "
                    + "gives the client's address. Only the proxy should be able to reach these listeners.");

    public static final Option<String> DEFAULT_USER = new Option<>(
            "default_user", Kind.text("a name"), "guest", "The user created when a broker starts for the first time.");

    public static final Option<String> DEFAULT_PASSWORD = new Option<>(
            "default_pass",
            Kind.text("a password"),
            "guest",
            "The password of default_user. A new broker requires it unless that user is guest.");

    public static final Option<String> DEFAULT_VHOST = new Option<>(
            "default_vhost",
            Kind.text("a name"),
            "/",
            "The virtual host created when a broker starts for the first time.");

    public static final Option<String> DEFAULT_QUEUE_TYPE = new Option<>(
            "default_queue_type",
            Kind.choice("classic", "quorum", "elastic"),
            null,
            "The type of durable queues declared without x-queue-type. Applies to virtual hosts that are created "
                    + "after it is set and have no default queue type of their own.");

    public static final Option<Integer> DEFAULT_DELIVERY_LIMIT = new Option<>(
            "jumpmq.quorum_queue.default_delivery_limit",
            Kind.wholeNumber(-1, Integer.MAX_VALUE),
            -1,
            "The delivery limit of this node's quorum queues, unless an argument or a policy sets one. -1 means "
                    + "no limit; RabbitMQ 4 uses 20. Set the same value on all nodes. With a limit, NServiceBus "
                    + "needs jumpmq.rabbitmq_version set to 4.2.0.");
    public static final Option<Boolean> DEFAULT_TAGS = new Option<>(
            "default_user_tags.*",
            Kind.truth(),
            null,
            "The tags of default_user. If none is set, default_user_tags.administrator = true applies.");

    public static final Option<String> DEFAULT_CONFIGURE = permission("configure");

    public static final Option<String> DEFAULT_WRITE = permission("write");

    public static final Option<String> DEFAULT_READ = permission("read");

    private static Option<String> permission(String operation) {
        return new Option<>(
                "default_permissions." + operation,
                Kind.pattern(),
                ".*",
                "The " + operation + " permission of default_user: a pattern for queue and exchange names.");
    }

    public static final Option<Boolean> LOOPBACK_USERS = new Option<>(
            "loopback_users.*",
            Kind.truth(),
            null,
            "Users who may connect only from localhost: loopback_users.NAME = true. By default this is guest; "
                    + "set loopback_users.guest = false to let it connect from any host.");

    public static final Option<String> NO_LOOPBACK_USERS = new Option<>(
            "loopback_users",
            Kind.choice("none"),
            null,
            "Set to none to let every user, including guest, connect from any host.");

    public static final Option<Integer> HEARTBEAT = new Option<>(
            "heartbeat",
            Kind.wholeNumber(0, MAX_PORTABLE_INT),
            60,
            "The heartbeat timeout proposed to clients, in seconds. 0 proposes no heartbeats.");

    public static final Option<Integer> FRAME_MAX =
            new Option<>("frame_max", Kind.wholeNumber(4096, 1 << 30), 131_072, "The maximum frame size, in bytes.");

    public static final Option<Integer> CHANNEL_MAX = new Option<>(
            "channel_max",
            Kind.wholeNumber(0, MAX_PORTABLE_INT),
            2047,
            "The maximum number of channels per connection. 0 means the protocol's limit.");

    public static final String DEFAULT_RABBITMQ_VERSION = "3.10.8";
    public static final Option<String> RABBITMQ_VERSION = new Option<>(
            "jumpmq.rabbitmq_version",
            Kind.rabbitMqVersion(),
            DEFAULT_RABBITMQ_VERSION,
            "The RabbitMQ version that this node reports; clients and tools choose features by it. AMQP 1.0 "
                    + "reports 4.2.0 in place of a version below 4. Set the same value on all nodes.");
    public static final Option<Integer> CONNECTION_MAX = new Option<>(
            "connection_max",
            Kind.boundOrInfinity(1, 1_000_000),
            100_000,
            "The maximum number of concurrent client connections to this node. The process's limit on open files may allow fewer.");

    public static final Option<Integer> CONSUMER_MAX = new Option<>(
            "consumer_max_per_channel",
            Kind.boundOrInfinity(1, Integer.MAX_VALUE),
            null,
            "The maximum number of consumers on one channel. Default: no limit.");

    public static final Option<Boolean> KEEPALIVE = new Option<>(
            "tcp_listen_options.keepalive",
            Kind.truth(),
            true,
            "Whether AMQP connections use TCP keepalive, with the operating system's intervals. It finds dead clients that"
                    + " have no heartbeats.");

    public static final Option<Integer> HANDSHAKE_TIMEOUT = new Option<>(
            "handshake_timeout",
            Kind.bound(1, Integer.MAX_VALUE),
            10_000,
            "The time allowed for the connection handshake, in milliseconds.");

    public static final Option<Integer> SEND_TIMEOUT = new Option<>(
            "tcp_listen_options.send_timeout",
            Kind.timeout(),
            30_000,
            "A connection is closed if its client reads nothing, so that no data can be sent, for this many "
                    + "milliseconds. 0 disables the timeout.");

    public static final Option<Long> CONSUMER_TIMEOUT = new Option<>(
            "consumer_timeout",
            Kind.timeout(TEN_YEARS_MILLIS),
            1_800_000L,
            "The delivery acknowledgement timeout, in milliseconds. 0 disables it.");

    public static final Option<Long> MAX_MESSAGE_SIZE = new Option<>(
            "max_message_size", Kind.bytes(1, 512L << 20), 16L << 20, "The maximum size of a message body.");

    public static final Option<Boolean> SHOVEL_CONNECTIONS = new Option<>(
            "jumpmq.shovel.outgoing_connections",
            Kind.truth(),
            true,
            "Whether shovels may open network connections. With false, a shovel whose URI has a host cannot run.");

    public static final Option<Boolean> OLD_ADDRESSES = new Option<>(
            "deprecated_features.permit.amqp_address_v1",
            Kind.truth(),
            true,
            "Whether AMQP 1.0 clients may use RabbitMQ 3's address format (v1), such as /queue/NAME, as well as "
                    + "/queues/NAME.");

    public static final Option<Double> MEMORY_SHARE = new Option<>(
            "vm_memory_high_watermark.relative",
            Kind.decimal(0, 0.9),
            0.4,
            "The fraction of the Java heap that messages may use before the memory alarm blocks publishers. 0 "
                    + "blocks all publishers.");

    public static final Option<Long> MEMORY_BYTES = new Option<>(
            "vm_memory_high_watermark.absolute",
            Kind.bytes(1 << 20, Long.MAX_VALUE),
            null,
            "The memory high watermark in bytes. Takes precedence over vm_memory_high_watermark.relative.");

    public static final Option<Long> DISK_FREE = new Option<>(
            "disk_free_limit.absolute",
            Kind.bytes(0, Long.MAX_VALUE),
            50_000_000L,
            "The disk alarm blocks publishers while free disk space is below this limit.");

    public static final Option<Double> DISK_FREE_SHARE = new Option<>(
            "disk_free_limit.relative",
            Kind.decimal(0, 100),
            null,
            "The free disk space limit as a multiple of the machine's or container's memory. "
                    + "disk_free_limit.absolute takes precedence.");

    public static final Option<String> NODE_NAME = new Option<>(
            "nodename",
            Kind.nodeName(),
            "jumpmq",
            "The node name: NAME@HOST, or NAME, to which @ and this machine's host name are appended. For tools "
                    + "that expect rabbit@HOST, set nodename = rabbit.");

    public static final Option<String> EXACT_NODE_NAME = new Option<>(
            "jumpmq.node_name",
            Kind.nodeName(),
            null,
            "The exact node name, with no host name appended; useful for several nodes on one machine. It must be"
                    + " unique in the cluster. Takes precedence over nodename.");

    public static final Option<String> DATA_DIRECTORY = new Option<>(
            "jumpmq.data_dir",
            Kind.text("a directory path"),
            "data",
            "The data directory, which stores definitions and persistent messages. It is created if it is "
                    + "missing.");

    public static final Option<String> PLUGINS_DIRECTORY = new Option<>(
            "jumpmq.plugins_dir",
            Kind.text("a directory path"),
            null,
            "The directory of plugin jars, which add exchange types (see docs/integrate/plugins.md). Default: the plugins "
                    + "directory next to jumpmq.data_dir, if it exists. Changes take effect at the next start.");

    public static final Option<String> STORE_SYNC = new Option<>(
            "jumpmq.store.sync",
            Kind.choice("always", "interval"),
            "always",
            "When writes are flushed to disk (fsync). always: before the publisher confirm. interval:"
                    + " every jumpmq.store.sync_interval; messages confirmed since the last flush survive a process"
                    + " crash, but may be lost in a power failure or operating system crash. Replicated queues always flush first.");

    public static final Option<Integer> STORE_INTERVAL = new Option<>(
            "jumpmq.store.sync_interval",
            Kind.wholeNumber(1, 60_000),
            200,
            "The flush interval for jumpmq.store.sync = interval, in milliseconds.");

    public static final Option<Boolean> STORE_WRITE_BEHIND = new Option<>(
            "jumpmq.store.write_behind",
            Kind.truth(),
            true,
            "true: a persistent message in a classic queue may wait up to 45 ms for its consumer's acknowledgement, which"
                    + " avoids the write; it is confirmed once it is acknowledged or on disk. false: every"
                    + " persistent message is written immediately. From 256 kB on, the limit is 105 ms.");
    public static final Option<String> STORE_ON_DAMAGE = new Option<>(
            "jumpmq.store.on_damage",
            Kind.choice("quarantine", "stop"),
            "quarantine",
            "What a queue does when a stored message is corrupt. quarantine: skip it and continue. stop:"
                    + " stop delivering at that message until the queue is purged. Either way, the damage is"
                    + " reported and the remaining bytes are kept.");

    public static final Option<Long> STORE_SEGMENT = new Option<>(
            "jumpmq.store.segment_size",
            Kind.bytes(4L << 20, 1L << 30),
            64L << 20,
            "The size of a segment file of the message log. One spare segment is always preallocated.");

    public static final HttpOptions MANAGEMENT =
            HttpOptions.under("management", "The HTTP listener for the management UI and HTTP API", 15_672, 15_671);

    public static final HttpOptions PROMETHEUS = HttpOptions.under(
            "prometheus", "The HTTP listener for Prometheus metrics, which needs no login", 15_692, 15_691);

    public static final Option<String> MANAGEMENT_PATH = new Option<>(
            "management.path_prefix", Kind.path(), "", "The path prefix of the management UI and HTTP API.");

    public static final Option<String> CORS_ORIGINS = new Option<>(
            "management.cors.allow_origins.*",
            Kind.origin(),
            null,
            "Origins that may call the HTTP API from a browser (CORS), with all of the user's"
                    + " permissions: management.cors.allow_origins.1, … With *, any origin may read if it supplies"
                    + " its own credentials.");

    public static final Option<Integer> CORS_MAX_AGE = new Option<>(
            "management.cors.max_age",
            Kind.bound(0, 86_400),
            1800,
            "How long a browser may cache a CORS preflight response, in seconds.");

    public static final Option<String> PROMETHEUS_PATH =
            new Option<>("prometheus.path", Kind.path(), "/metrics", "The URL path of the Prometheus metrics.");

    public static final Option<String> DEFINITIONS = new Option<>(
            "load_definitions",
            Kind.text("a file path"),
            null,
            "A definitions file in RabbitMQ's JSON format, or a directory of them, imported in name order"
                    + " at every start, before clients can connect. If the definitions include users, a new broker"
                    + " does not create default_user.");

    public static final Option<String> DEFINITIONS_SOURCE = new Option<>(
            "definitions.import_backend",
            Kind.choice("local_filesystem"),
            "local_filesystem",
            "The source of the definitions at definitions.local.path.");

    public static final Option<String> DEFINITIONS_PATH =
            new Option<>("definitions.local.path", Kind.text("a path"), null, "Newer name of load_definitions.");

    public static final Option<Boolean> DEFINITIONS_SKIP = new Option<>(
            "definitions.skip_if_unchanged",
            Kind.truth(),
            false,
            "Whether a start skips load_definitions if the cluster has last imported the same files. Changes that"
                    + " operators have made since then stay.");

    public static final Option<String> MANAGEMENT_DEFINITIONS = new Option<>(
            "management.load_definitions", Kind.text("a file path"), null, "Older name of load_definitions.");

    public static final Option<String> CLUSTER_NAME = new Option<>(
            "cluster_name",
            Kind.text("a name"),
            null,
            "The cluster name, applied at every start. If unset, the cluster keeps its current name: initially "
                    + "the node name, or the name set with jumpmq ctl set_cluster_name.");

    public static final Option<Boolean> LOG_CONSOLE =
            new Option<>("log.console", Kind.truth(), true, "Whether to log to the console.");

    public static final Option<String> LOG_CONSOLE_STREAM = new Option<>(
            "log.console.stdio",
            Kind.choice("stdout", "stderr"),
            "stderr",
            "Whether the console log goes to stdout or stderr.");

    public static final LogOptions LOG_TO_CONSOLE = LogOptions.under("log.console", "the console");

    public static final Option<String> LOG_DIRECTORY = new Option<>(
            "log.dir",
            Kind.text("a directory path"),
            "log",
            "The directory of the log file. It is created if it is missing.");

    public static final Option<String> LOG_FILE = new Option<>(
            "log.file",
            Kind.text("a file path, or false"),
            null,
            "The log file: an absolute path, or a path relative to log.dir. false disables it. If unset, a file "
                    + "named after the node is written when log.dir or another log.file setting is set, or when "
                    + "console logging is disabled.");

    public static final LogOptions LOG_TO_FILE = LogOptions.under("log.file", "the file");

    public static final Option<String> LOG_ROTATION_DATE = new Option<>(
            "log.file.rotation.date",
            Kind.rotation(),
            "",
            "Rotates the log file by time, in RabbitMQ's notation: at the start of each hour ($H0), day ($D0), "
                    + "week ($W0) or month ($M1).");

    public static final Option<Long> LOG_ROTATION_SIZE = new Option<>(
            "log.file.rotation.size",
            Kind.bytes(0, Long.MAX_VALUE),
            100L << 20,
            "Rotates the log file when it exceeds this size. 0 disables rotation by size.");

    public static final Option<Integer> LOG_ROTATION_COUNT = new Option<>(
            "log.file.rotation.count", Kind.bound(0, 10_000), 10, "The number of rotated log files to keep.");

    public static final Option<Boolean> LOG_ROTATION_COMPRESS = new Option<>(
            "log.file.rotation.compress", Kind.truth(), false, "Whether rotated log files are compressed.");

    public static final Option<String> LOG_DEFAULT_LEVEL = new Option<>(
            "log.default.level", Kind.level(), "info", "The minimum log level for all categories and outputs.");

    public static final Option<String> LOG_CONNECTION_LEVEL =
            new Option<>("log.connection.level", Kind.level(), null, "The minimum log level for connection events.");

    public static final Option<Integer> THREADS = new Option<>(
            "jumpmq.threads",
            Kind.wholeNumber(1, 1024),
            null,
            "The number of event loop threads. Default: the number of CPU cores, but above two at most one for each 128 MiB of heap.");

    /**
     * All options, in the order of the reference page. An option whose key ends in {@code .*} comes after any fixed
     * keys that it would also match.
     */
    static final List<Option<?>> ALL = Stream.<List<Option<?>>>of(
                    List.of(TCP, NO_TCP, MORE_TCP, TLS, NO_TLS, MORE_TLS, PROXY_PROTOCOL),
                    TLS_OPTIONS.all(),
                    List.of(
                            DEFAULT_USER,
                            DEFAULT_PASSWORD,
                            DEFAULT_VHOST,
                            DEFAULT_QUEUE_TYPE,
                            DEFAULT_DELIVERY_LIMIT,
                            DEFAULT_TAGS,
                            DEFAULT_CONFIGURE,
                            DEFAULT_WRITE,
                            DEFAULT_READ,
                            NO_LOOPBACK_USERS,
                            LOOPBACK_USERS),
                    LoginOptions.all(),
                    OAuthOptions.all(),
                    List.of(HEARTBEAT, FRAME_MAX, CHANNEL_MAX, CONNECTION_MAX, CONSUMER_MAX),
                    LimitAliases.all(),
                    List.of(
                            RABBITMQ_VERSION,
                            HANDSHAKE_TIMEOUT,
                            SEND_TIMEOUT,
                            KEEPALIVE,
                            CONSUMER_TIMEOUT,
                            MAX_MESSAGE_SIZE,
                            OLD_ADDRESSES,
                            SHOVEL_CONNECTIONS,
                            MEMORY_SHARE,
                            MEMORY_BYTES,
                            DISK_FREE,
                            DISK_FREE_SHARE,
                            NODE_NAME,
                            EXACT_NODE_NAME,
                            DATA_DIRECTORY,
                            PLUGINS_DIRECTORY,
                            STORE_SYNC,
                            STORE_INTERVAL,
                            STORE_SEGMENT,
                            STORE_WRITE_BEHIND,
                            STORE_ON_DAMAGE),
                    ClusterOptions.all(),
                    MANAGEMENT.all(),
                    PROMETHEUS.all(),
                    ListenerAliases.all(),
                    List.of(
                            MANAGEMENT_PATH,
                            CORS_ORIGINS,
                            CORS_MAX_AGE,
                            PROMETHEUS_PATH,
                            DEFINITIONS,
                            MANAGEMENT_DEFINITIONS,
                            DEFINITIONS_SOURCE,
                            DEFINITIONS_PATH,
                            DEFINITIONS_SKIP,
                            CLUSTER_NAME,
                            LOG_CONSOLE,
                            LOG_CONSOLE_STREAM),
                    LOG_TO_CONSOLE.all(),
                    List.of(LOG_DIRECTORY, LOG_FILE),
                    LOG_TO_FILE.all(),
                    List.of(
                            LOG_ROTATION_DATE,
                            LOG_ROTATION_SIZE,
                            LOG_ROTATION_COUNT,
                            LOG_ROTATION_COMPRESS,
                            LOG_DEFAULT_LEVEL,
                            LOG_CONNECTION_LEVEL,
                            THREADS))
            .flatMap(List::stream)
            .toList();

    /** The options whose values may come from separate files, such as a container's secrets. */
    static final Set<Option<?>> SECRETS = Set.of(DEFAULT_USER, DEFAULT_PASSWORD, DEFAULT_VHOST);

    /** The options whose values are never shown. */
    static final Set<Option<?>> PASSWORDS = Set.of(
            DEFAULT_PASSWORD,
            LoginOptions.ANONYMOUS_PASSWORD,
            TLS_OPTIONS.tuning().password(),
            MANAGEMENT.tls().tuning().password(),
            PROMETHEUS.tls().tuning().password(),
            ListenerAliases.TLS.tuning().password(),
            ClusterOptions.TLS.password());

    static boolean isPassword(String key) {
        return PASSWORDS.stream().anyMatch(option -> option.key().equals(key));
    }

    private Options() {}

    /** The options that configure the log file. */
    public static List<Option<?>> fileLog() {
        return ALL.stream()
                .filter(option -> option.key().startsWith(LOG_FILE.key()))
                .toList();
    }

    /** The option for a key in a file, or null. */
    static @Nullable Option<?> ofKey(String key) {
        return first(option -> option.matches(key));
    }

    /** The option that a {@code JUMPMQ_} variable sets, or null. */
    static @Nullable Option<?> ofVariable(String name) {
        return first(option -> !option.isFamily() && option.variable().equals(name));
    }

    private static @Nullable Option<?> first(Predicate<Option<?>> which) {
        for (Option<?> option : ALL) {
            if (which.test(option)) {
                return option;
            }
        }
        return null;
    }
}

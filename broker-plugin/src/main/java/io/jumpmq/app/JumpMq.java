package io.jumpmq.app;

import io.jumpmq.app.cluster.ClusterSettings;
import io.jumpmq.app.cluster.ContactProbe;
import io.jumpmq.app.cluster.Holdings;
import io.jumpmq.app.logging.LogSettings;
import io.jumpmq.app.startup.NodeName;
import io.jumpmq.app.watchdog.BackgroundLog;
import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.log.RefusedCommandException;
import io.jumpmq.broker.loop.SteadyClock;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cli.http.LocalLoginFiles;
import io.jumpmq.config.Options;
import io.jumpmq.config.Settings;
import io.jumpmq.management.Cors;
import io.jumpmq.management.definitions.DefinitionFile;
import io.jumpmq.management.definitions.Definitions;
import io.jumpmq.management.node.Control;
import io.jumpmq.management.node.Node;
import io.jumpmq.security.Authenticator;
import io.jumpmq.security.LoginGuard;
import io.jumpmq.security.Mechanisms;
import io.jumpmq.security.PasswordHash;
import io.jumpmq.security.Permission;
import io.jumpmq.security.User;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.session.Protocol;
import io.jumpmq.session.amqp091.Amqp091;
import io.jumpmq.session.amqp10.Amqp10;
import io.jumpmq.store.DiskStore;
import io.jumpmq.store.StoreSettings;
import io.jumpmq.transport.CertificateWatch;
import io.jumpmq.transport.Tls;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.PublicApi;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A broker that runs in this process, for tests and for applications that embed one.
 *
 * <pre>
 * try (JumpMq broker = JumpMq.builder().port(0).start()) {
 *     connectionFactory.setUri(broker.uri());
 *     …
 * }
 * </pre>
 */
@PublicApi
public final class JumpMq implements AutoCloseable {
    /** The standard AMQP port. */
    public static final int DEFAULT_PORT = 5672;

    private static final String VHOST = "/";
    private static final String GUEST = "guest";
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");

    private final Builder settings;
    private final LiveSettings live;
    private final CertificateWatch certificates;
    private final LoginGuard guard = new LoginGuard(() -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));

    /** The AMQP listeners. They reopen on the same ports when an operator stops and starts the broker. */
    private final List<Listener> amqp;

    private final List<Listener> http = new CopyOnWriteArrayList<>();

    private @Nullable HttpServers servers;
    private volatile @Nullable RunningBroker broker;

    /**
     * Whether the broker had data or cluster peers when an operator last stopped it. A request to join a cluster is
     * checked against this.
     */
    private @Nullable Holdings heldWhenStopped;

    private boolean closed;

    private JumpMq(Builder settings) throws IOException {
        this.settings = settings;
        this.live = new LiveSettings(settings.settings);
        this.certificates = new CertificateWatch(settings.allTls());
        List<Listener> wanted = settings.listeners();
        for (Listener listener :
                Stream.concat(wanted.stream(), settings.http.stream()).toList()) {
            listener.requireFree(); // Fail early, before the node joins its cluster and serves clients.
        }
        // Watch the certificate files from now on: the node may be unable to reach its peers until its certificate is
        // replaced.
        certificates.start();
        RunningBroker started;
        try {
            started = run(wanted);
        } catch (IOException | RuntimeException | Error e) {
            certificates.close();
            throw e;
        }
        this.amqp = started.listeners();
        try {
            serve(started);
        } catch (IOException | RuntimeException | Error e) {
            certificates.close();
            started.close();
            throw e;
        }
    }

    private synchronized void serve(RunningBroker started) throws IOException {
        if (closed) {
            throw new IOException("the broker failed during startup: see its log");
        }
        broker = started;
        if (!settings.http.isEmpty()) {
            servers = HttpServers.start(
                    started.node(), forHttp(started.authenticator()), new Operators(), settings, http);
        }
    }

    private Authenticator forHttp(Authenticator authenticator) {
        return authenticator.using(settings.backends.http());
    }

    /** Creates a builder with RabbitMQ's defaults. */
    public static Builder builder() {
        return new Builder();
    }

    /** The settings with which a broker starts. */
    @PublicApi
    public static final class Builder {
        List<Protocol> protocols = List.of(new Amqp091(), new Amqp10());
        int port = DEFAULT_PORT;
        String host = "127.0.0.1";
        final List<Listener> more = new ArrayList<>();
        int threads = LoopCount.of(
                Runtime.getRuntime().availableProcessors(), Runtime.getRuntime().maxMemory());
        int maxConnections = 100_000;
        long messageMemoryBytes = Runtime.getRuntime().maxMemory() / 5 * 2;
        ConnectionSettings connections = ConnectionSettings.DEFAULT;
        Set<String> loopbackUsers = Set.of(GUEST);
        Mechanisms mechanisms = Mechanisms.DEFAULT;
        LoginSettings.Backends backends = LoginSettings.Backends.INTERNAL;
        String vhost = VHOST;
        Permission permission = Permission.ALL;
        String clusterName = "";
        Supplier<List<String>> recentLog = List::of;
        final List<Listener> http = new ArrayList<>();
        HttpPaths httpPaths = HttpPaths.DEFAULT;
        Cors cors = Cors.NONE;
        String nodeName = NodeName.withHost("jumpmq");
        String defaultQueueType = "";
        int defaultDeliveryLimit = -1;
        String rabbitMqVersion = Options.DEFAULT_RABBITMQ_VERSION;
        boolean writesBehind = true;
        boolean proxyProtocol;
        boolean keepsAlive = true;
        boolean shovelsConnect = true;
        boolean skipsUnchangedDefinitions;

        /** Whether the broker has the JVM to itself. Otherwise the live heap says nothing about the broker's objects. */
        boolean ownsHeap;

        final List<DefinitionFile> definitions = new ArrayList<>();

        @Nullable ClusterSettings cluster;

        /** The router's region; null unless the broker is a router. */
        @Nullable String routerRegion;

        @Nullable Path dataDirectory;

        @Nullable Path pluginsDirectory;

        @Nullable LocalLoginFiles localLogin;

        StoreSettings storeSettings = StoreSettings.DEFAULT;
        Consumer<Throwable> onStoreFailure = failure -> {};
        Consumer<Throwable> onDefect = defect -> {};
        Consumer<Throwable> onFatal = failure -> {};
        Consumer<String> onHang = reason -> BackgroundLog.write(() -> LOG.error("The broker hangs: {}", reason));
        CompletableFuture<?> givenUp = new CompletableFuture<>();
        long connectionMemoryBytes = Runtime.getRuntime().maxMemory() / 8;
        final Map<String, Command.PutUser> users = new LinkedHashMap<>();
        Supplier<SteadyClock> clock = SteadyClock::ofMachine;

        private Settings settings = new Settings.Builder().build();

        private Builder() {
            user(GUEST, GUEST, User.ADMINISTRATOR);
        }

        /** Sets the AMQP port. 0 chooses a free port, and -1 opens none. */
        public Builder port(int newPort) {
            port = newPort;
            return this;
        }

        /**
         * Sets the address on which the AMQP port of {@link #port(int)} listens; the default is 127.0.0.1, and 0.0.0.0 means all addresses. Other
         * listeners have their own addresses.
         */
        public Builder host(String newHost) {
            host = newHost;
            return this;
        }

        /** Adds an AMQP listener, which uses TLS unless {@code tls} is null. */
        public Builder listen(InetSocketAddress address, @Nullable Tls tls) {
            return listen(new Listener(Listener.Service.AMQP, address, tls));
        }

        Builder listen(Listener listener) {
            (listener.service() == Listener.Service.AMQP ? more : http).add(listener);
            return this;
        }

        /** Whether AMQP connections must begin with a PROXY protocol header, version 1 or 2; false by default. */
        public Builder proxyProtocol(boolean required) {
            proxyProtocol = required;
            return this;
        }

        /** Whether AMQP connections use TCP keepalive; true by default. */
        Builder keepAlive(boolean enabled) {
            keepsAlive = enabled;
            return this;
        }

        /**
         * Sets the number of event loops. The default is the number of cores, but above two at most one for each 128 MiB of
         * heap.
         */
        public Builder threads(int count) {
            threads = count;
            return this;
        }

        /** Sets the maximum number of client connections. Further ones are refused. */
        public Builder maxConnections(int count) {
            maxConnections = count;
            return this;
        }

        /**
         * Sets how much memory messages may use before publishers are blocked; the default is two fifths of the heap.
         */
        public Builder messageMemory(long bytes) {
            messageMemoryBytes = bytes;
            return this;
        }

        /**
         * Sets how much memory all connections together may use for output that clients have not read; the default is
         * an eighth of the heap. Other limits follow from this value: partly received and uncommitted messages may use
         * 9/4 of it in total and 5/8 of it per connection, and a single message may be up to 8/7 of it.
         */
        public Builder connectionMemory(long bytes) {
            connectionMemoryBytes = bytes;
            return this;
        }

        /** Sets the limits that apply to every connection. */
        public Builder connections(ConnectionSettings settings) {
            connections = settings;
            return this;
        }

        /** Sets the users who may log in only from this machine; the default is guest. */
        public Builder loopbackUsers(Set<String> names) {
            loopbackUsers = Set.copyOf(names);
            return this;
        }

        /** Sets the login mechanisms of AMQP clients; by default they log in with a password. */
        public Builder mechanisms(Mechanisms newMechanisms) {
            mechanisms = newMechanisms;
            return this;
        }

        Builder backends(LoginSettings.Backends newBackends) {
            backends = newBackends;
            return this;
        }

        /** Sets the virtual host that a new broker starts with; the default is "/". */
        public Builder vhost(String name) {
            vhost = name;
            return this;
        }

        /** Removes all users that the builder has so far, including guest. */
        public Builder withoutUsers() {
            users.clear();
            return this;
        }

        /** Sets the permissions of the builder's users in the virtual host; by default they may do everything. */
        public Builder permission(Permission newPermission) {
            permission = newPermission;
            return this;
        }

        /** Adds a user. */
        public Builder user(String name, String password, String... tags) {
            byte[] salt = new byte[PasswordHash.SALT_BYTES];
            new SecureRandom().nextBytes(salt);
            users.put(name, new Command.PutUser(name, PasswordHash.of(password, salt), Set.of(tags)));
            return this;
        }

        /**
         * Serves the HTTP API and the web pages on this loopback port; 0 chooses a free port. By default they are not
         * served.
         */
        public Builder management(int newPort) {
            return management(new InetSocketAddress(InetAddress.getLoopbackAddress(), newPort), null);
        }

        /** Adds a listener for the HTTP API and the web pages, which uses TLS unless {@code tls} is null. */
        public Builder management(InetSocketAddress address, @Nullable Tls tls) {
            return listen(new Listener(Listener.Service.MANAGEMENT, address, tls));
        }

        /** Serves Prometheus metrics on this loopback port; 0 chooses a free port. By default they are not served. */
        public Builder prometheus(int newPort) {
            return prometheus(new InetSocketAddress(InetAddress.getLoopbackAddress(), newPort), null);
        }

        /** Adds a listener for Prometheus metrics, which uses TLS unless {@code tls} is null. */
        public Builder prometheus(InetSocketAddress address, @Nullable Tls tls) {
            return listen(new Listener(Listener.Service.PROMETHEUS, address, tls));
        }

        /** Sets the node's name, as NAME@HOST. If the name has no host, this machine's host name is appended. */
        public Builder nodeName(String name) {
            nodeName = NodeName.withHost(name);
            return this;
        }

        /** Sets the node's name exactly as given, without appending a host name. */
        Builder exactNodeName(String name) {
            nodeName = name;
            return this;
        }

        /** Makes the node a member of a cluster. */
        Builder cluster(ClusterSettings newCluster) {
            cluster = newCluster;
            return this;
        }

        /** Makes the broker a router of its {@linkplain #cluster cluster}. A router has no data directory. */
        Builder router(String region) {
            routerRegion = region;
            dataDirectory = null;
            return this;
        }

        /**
         * Sets the default type of durable queues in new virtual hosts: {@code classic}, {@code quorum} or {@code
         * elastic}.
         */
        public Builder defaultQueueType(String type) {
            defaultQueueType = type;
            return this;
        }

        /**
         * Sets the RabbitMQ version that the broker reports to clients and tools; 3.10.8 by default.
         *
         * @throws IllegalArgumentException if it is not a version such as 4.2.0
         */
        public Builder rabbitMqVersion(String version) {
            rabbitMqVersion = Options.RABBITMQ_VERSION.parse(version);
            return this;
        }

        /**
         * Sets the delivery limit of quorum queues that get none from an argument or a policy; -1, the default, is no
         * limit.
         */
        public Builder defaultDeliveryLimit(int limit) {
            defaultDeliveryLimit = limit;
            return this;
        }

        /**
         * Sets whether the write of a persistent message may wait briefly, in case a consumer acknowledges it first;
         * true by default.
         */
        public Builder writeBehind(boolean enabled) {
            writesBehind = enabled;
            return this;
        }

        /** Whether shovels may open network connections; true by default. */
        public Builder shovelConnections(boolean allowed) {
            shovelsConnect = allowed;
            return this;
        }

        /** Sets which web pages of other origins may use the HTTP API; none by default. */
        public Builder cors(Cors newCors) {
            cors = newCors;
            return this;
        }

        /**
         * Lets CLI commands on this machine use the HTTP API without a user name and password; see {@link LocalAccess}.
         */
        Builder localLogin(LocalLoginFiles files) {
            localLogin = files;
            return this;
        }

        Builder httpPaths(HttpPaths paths) {
            httpPaths = paths;
            return this;
        }

        /** Supplies the last log lines, which operators can read through the API. Without this, the API shows none. */
        Builder recentLog(Supplier<List<String>> lines) {
            recentLog = lines;
            return this;
        }

        /**
         * Sets the cluster's name, which is applied when the broker starts. Without this, the stored name stays, and a
         * new cluster is named after its first node.
         */
        public Builder clusterName(String name) {
            clusterName = name;
            return this;
        }

        /**
         * Adds definitions in RabbitMQ's JSON format, which are imported before clients may connect. It may be called
         * several times. If the definitions have users, a new broker does not get the builder's users. If they have
         * both users and virtual hosts, it does not get the builder's virtual host either.
         */
        public Builder definitions(byte[] json) {
            definitions.add(new DefinitionFile("definitions #" + (definitions.size() + 1), json.clone()));
            return this;
        }

        /**
         * Sets the directory for durable queues and persistent messages. Without one, everything is kept only in
         * memory.
         */
        public Builder dataDirectory(Path directory) {
            dataDirectory = directory;
            return this;
        }

        /**
         * Sets the directory of the plugin jars that provide exchange types. Without one, only the built-in types and
         * those on the class path exist.
         */
        public Builder pluginsDirectory(Path directory) {
            pluginsDirectory = directory;
            return this;
        }

        /** Sets the message store's settings. */
        public Builder store(StoreSettings settings) {
            storeSettings = settings;
            return this;
        }

        /**
         * Sets a listener that is called once when the disk fails. The broker then confirms nothing more, and should be
         * closed.
         */
        public Builder onStoreFailure(Consumer<Throwable> listener) {
            onStoreFailure = listener;
            return this;
        }

        /**
         * Sets a listener that is called once when an internal error has stopped the broker, or the node has been
         * removed from its cluster. The broker is closed by then, and no confirmed message is lost.
         */
        public Builder onDefect(Consumer<Throwable> listener) {
            onDefect = listener;
            return this;
        }

        /**
         * Sets a future that cancels the start: if it completes while the start still waits for other nodes, the start
         * fails.
         */
        Builder giveUpUpon(CompletableFuture<?> stop) {
            givenUp = stop;
            return this;
        }

        /** Sets a listener that receives the reason when the broker hangs. By default the broker only logs it. */
        Builder onHang(Consumer<String> listener) {
            onHang = listener;
            return this;
        }

        /** Sets the supplier of the broker's clock, so that a test can control time. */
        Builder clock(Supplier<SteadyClock> newClock) {
            clock = newClock;
            return this;
        }

        /**
         * Sets a listener for JVM errors, such as running out of memory, outside the work of a single connection.
         * Queues or the catalog may then be inconsistent, so the process should exit and restart. Confirmed messages
         * are on disk.
         */
        public Builder onFatal(Consumer<Throwable> listener) {
            onFatal = listener;
            return this;
        }

        /**
         * The commands that create a new broker's default virtual host and users. The users are left out if the
         * imported definitions have users: an operator who imports users does not expect guest too, and its well-known
         * password would be a security hole. The virtual host is left out only if the definitions have both users and
         * virtual hosts, because the default users get their permissions in it.
         *
         * @throws IllegalArgumentException if the default user would get a password that the operator has not chosen
         */
        List<Command> firstCommands() {
            Set<String> brought = new HashSet<>();
            definitions.forEach(file -> brought.addAll(Definitions.sections(file.content())));
            boolean needsUsers = !brought.contains(Definitions.USERS);
            List<Command> commands = new ArrayList<>();
            if (needsUsers || !brought.contains(Definitions.VHOSTS)) {
                commands.add(new Command.CreateVhost(vhost, "Default virtual host", Set.of(), defaultQueueType));
            }
            if (needsUsers) {
                if (settings.lacksDefaultPassword()) {
                    throw new IllegalArgumentException(
                            "default_user is set and default_pass is not: set default_pass, or RABBITMQ_DEFAULT_PASS, to the password of the first user");
                }
                users.values().forEach(user -> {
                    commands.add(user);
                    commands.add(new Command.SetPermission(vhost, user.name(), permission));
                });
            }
            return commands;
        }

        /** The authenticator for AMQP clients. */
        Authenticator authenticator(Broker broker, LoginGuard guard) {
            return new Authenticator(broker.catalog()::user, loopbackUsers, mechanisms, guard).using(backends.amqp());
        }

        private List<Tls> allTls() {
            Stream<Tls> listeners =
                    Stream.concat(more.stream(), http.stream()).flatMap(listener -> Stream.ofNullable(listener.tls()));
            return Stream.concat(listeners, Stream.ofNullable(cluster == null ? null : cluster.tls()))
                    .toList();
        }

        private List<Listener> listeners() {
            List<Listener> all = new ArrayList<>();
            if (port >= 0) {
                all.add(new Listener(Listener.Service.AMQP, new InetSocketAddress(host, port), null));
            }
            all.addAll(more);
            return all;
        }

        /** Sets the settings that operators see through the API. */
        Builder settings(Settings newSettings) {
            settings = newSettings;
            return this;
        }

        /**
         * Starts the broker. If that fails, it shuts down cleanly, and the data directory keeps its data.
         *
         * @throws UncheckedIOException if it cannot listen, or cannot use its data directory
         * @throws IllegalArgumentException if a plugin cannot be used
         */
        public JumpMq start() {
            try {
                return new JumpMq(this);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            } catch (NoClassDefFoundError | IncompatibleClassChangeError e) {
                throw new LinkageError(
                        "a library on the class path is missing or has a version that JumpMQ cannot use (" + e
                                + "): depend on io.jumpmq:jumpmq-embedded, which has private copies of its libraries",
                        e);
            }
        }
    }

    private RunningBroker run(List<Listener> wanted) throws IOException {
        return RunningBroker.start(settings, wanted, this::listeners, guard, defect -> {
            close();
            settings.onDefect.accept(defect);
        });
    }

    /** Carries out the commands that operators give through the HTTP API. */
    private final class Operators implements Control {
        @Override
        public Map<String, String> settings() {
            return live.all();
        }

        @Override
        public Set<String> chosen() {
            return live.chosen();
        }

        @Override
        public List<String> recentLog() {
            return settings.recentLog.get();
        }

        @Override
        public void set(String key, String value) {
            RunningBroker running = broker;
            if (running != null) {
                live.set(running.node(), key, value);
            }
        }

        @Override
        public void rotateLogs() {
            LogSettings.rotate();
        }

        @Override
        public void stop() {
            pause();
        }

        @Override
        public void start() throws IOException {
            resume();
        }

        @Override
        public void joinCluster(String contact, boolean discard) throws IOException {
            join(contact, discard);
        }
    }

    private synchronized void join(String contact, boolean discard) throws IOException {
        ClusterSettings cluster = settings.cluster;
        Path directory = settings.dataDirectory;
        if (cluster == null || directory == null) {
            throw new IllegalArgumentException("this node has no cluster port: start it with --cluster-secret-file and"
                    + " --cluster-port, or with --join " + contact);
        }
        ClusterSettings joining = cluster.joining(contact);
        RunningBroker running = broker;
        Holdings holdings = running == null ? Objects.requireNonNull(heldWhenStopped, "stopped") : holdings(running);
        holdings.requireDispensable(discard);
        NodeId other = ContactProbe.authenticate(joining, settings.nodeName);
        if (running != null && other.equals(running.node().cluster().self())) {
            throw new IllegalArgumentException(
                    contact + " is this node itself: specify the cluster port of another node");
        }
        pause();
        LOG.warn("Deleting all data in {} at an operator's request, to join {}", directory, contact);
        DiskStore.delete(directory);
        settings.cluster = joining;
        resume();
    }

    private static Holdings holdings(RunningBroker running) {
        return Holdings.of(
                running.node().cluster().self(), running.node().broker().catalog());
    }

    /**
     * Stops the broker cleanly. The HTTP servers keep running, and can still authenticate the users who may start it
     * again.
     */
    private synchronized void pause() {
        RunningBroker running = broker;
        HttpServers servers = this.servers;
        if (running == null || servers == null || closed) {
            return;
        }
        LOG.info("Stopping the broker at an operator's request; 'jumpmq ctl start_app' starts it again");
        heldWhenStopped = holdings(running);
        Node dormant = running.node().with(running.node().broker().dormant());
        servers.pause(dormant, forHttp(settings.authenticator(dormant.broker(), guard)));
        broker = null;
        running.close();
    }

    private synchronized void resume() throws IOException {
        HttpServers servers = this.servers;
        if (broker != null || servers == null || closed) {
            return;
        }
        RunningBroker started = run(amqp);
        live.forget();
        broker = started;
        servers.serve(started.node(), forHttp(started.authenticator()));
        LOG.info("The broker has restarted");
    }

    /** The port of the first AMQP listener. */
    public int port() {
        return amqp.get(0).address().getPort();
    }

    /** The listeners that are open now. */
    List<Listener> listeners() {
        List<Listener> all = new ArrayList<>();
        RunningBroker running = broker;
        if (running != null) {
            all.addAll(running.listeners());
        }
        all.addAll(http);
        return all;
    }

    /** The port of the first listener of the HTTP API, or -1 if there is none. */
    public int managementPort() {
        return portOf(Listener.Service.MANAGEMENT);
    }

    /** The port of the first Prometheus listener, or -1 if there is none. */
    public int prometheusPort() {
        return portOf(Listener.Service.PROMETHEUS);
    }

    private int portOf(Listener.Service service) {
        return http.stream()
                .filter(listener -> listener.service() == service)
                .mapToInt(listener -> listener.address().getPort())
                .findFirst()
                .orElse(-1);
    }

    /** The AMQP URI with which a client on this machine logs in as guest. */
    public String uri() {
        return "amqp://guest:guest@127.0.0.1:" + port();
    }

    /** Creates a virtual host with the broker's default queue type, unless it exists already. */
    public void addVhost(String name) {
        Node node = running().node();
        if (node.broker().catalog().vhost(name) == null) {
            administer(
                    new Command.CreateVhost(name, "", Set.of(), node.settings().defaultQueueType()));
        }
    }

    /** Sets a user's permissions in a virtual host, as regular expressions for the names of queues and exchanges. */
    public void setPermissions(String vhost, String user, String configure, String write, String read) {
        administer(new Command.SetPermission(vhost, user, Permission.of(configure, write, read)));
    }

    /**
     * Creates a policy for queues and exchanges, or replaces the one with that name. It takes effect at once.
     *
     * @param pattern a regular expression that may match any part of a name
     * @param definition such as {@code Map.of("max-length", 1000)}
     * @throws AmqpException if the pattern or a setting is invalid
     */
    public void setPolicy(String vhost, String name, String pattern, int priority, Map<String, Object> definition) {
        administer(
                new Command.SetPolicy(vhost, Policy.of(name, pattern, Policy.Target.ALL, priority, definition, false)));
    }

    /** As {@link #setPolicy}, for an operator policy, whose limits no user's policy can raise. */
    public void setOperatorPolicy(
            String vhost, String name, String pattern, int priority, Map<String, Object> definition) {
        administer(
                new Command.SetPolicy(vhost, Policy.of(name, pattern, Policy.Target.ALL, priority, definition, true)));
    }

    /** Deletes a policy. */
    public void deletePolicy(String vhost, String name) {
        administer(new Command.DeletePolicy(vhost, name, false));
    }

    /** Reads the TLS files of all listeners and links again. */
    void reloadCertificates() {
        certificates.reload();
    }

    RunningBroker running() {
        RunningBroker running = broker;
        if (running == null) {
            throw new IllegalStateException("the broker is stopped");
        }
        return running;
    }

    /** The memory that messages use, in bytes. */
    long heldBytes() {
        RunningBroker running = broker;
        return running == null ? 0 : running.node().broker().memory().heldBytes();
    }

    /** Carries out a catalog command, and returns when its change is durable. */
    private void administer(Command command) {
        try {
            running().node().broker().commands().administer(List.of(command)).join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof AmqpException refused) {
                throw refused;
            }
            throw e.getCause() instanceof RefusedCommandException refused ? refused.reason() : e;
        }
    }

    /**
     * Closes all client connections cleanly, and stops the broker. A call during the stop waits for it, and a later
     * call does nothing. If one of the broker's threads is stuck, or the stop takes over a minute, the call returns
     * although the data directory is still in use.
     */
    @Override
    public synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        LOG.info("Stopping the node");
        certificates.close();
        HttpServers servers = this.servers;
        if (servers != null) {
            RunningBroker.stop("the HTTP API", servers::close);
        }
        RunningBroker running = broker;
        if (running != null) {
            running.close();
        }
        LOG.info("The node has stopped");
    }
}

package io.jumpmq.broker.shovel;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.BrokerListener;
import io.jumpmq.broker.ShovelWorkers;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Shovel;
import io.jumpmq.broker.catalog.ShovelSettings;
import io.jumpmq.broker.catalog.ShovelUri;
import io.jumpmq.broker.catalog.log.CatalogActor;
import io.jumpmq.broker.catalog.log.CatalogWaits;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.MessageFormat;
import io.jumpmq.security.Authenticator;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a {@link Worker} for each shovel that this node is responsible for. Every node computes the same assignment of
 * shovels to nodes from the catalog, by rendezvous hashing over the nodes that are up and not drained. Its state
 * belongs to the catalog's loop, and any thread may call its public methods.
 */
public final class Shovels implements ShovelWorkers {
    /**
     * What shovels need from outside the broker.
     *
     * @param remote opens the ends in other brokers
     * @param format the message format of AMQP 0-9-1
     * @param log receives a worker's status when it starts to run, and when its problem changes
     */
    public record Wiring(
            Authenticator authenticator,
            Endpoint.Connector remote,
            MessageFormat format,
            Supplier<String> clusterName,
            BiConsumer<Shovel, Status> log) {}

    /** How long a shovel's next worker waits for another broker to delete the previous worker's buffer. */
    private static final long RELEASE_MILLIS = 2_000;

    private record Key(String vhost, String name) {
        Key(Shovel shovel) {
            this(shovel.vhost(), shovel.name());
        }
    }

    private final Broker broker;
    private final Wiring wiring;
    private final Loop loop;
    private final BufferKeeper buffers;
    private final Map<Key, Worker> workers = new ConcurrentHashMap<>();

    /**
     * The shovels whose workers were told to stop. Each worker stays in {@link #workers} until it has stopped, so that
     * no new worker for the same shovel starts before that.
     */
    private final Set<Key> stopping = new HashSet<>();

    /** The shovels that another node may be running. */
    private final Set<Key> elsewhere = new HashSet<>();

    /** Each shovel's loop. A new worker's messages then follow those that the last one has left in flight to a stalled node. */
    private final Map<Key, Loop> homes = new HashMap<>();

    private boolean watchesQuorum;
    private boolean isStarted;
    private boolean isPaused;
    private boolean isClosed;
    private boolean isReviewDue;
    private int nextLoop;

    private Shovels(Broker broker, Wiring wiring) {
        this.broker = broker;
        this.wiring = wiring;
        this.loop = broker.commands().loop();
        this.buffers = new BufferKeeper(broker, wiring.authenticator(), shovel -> workers.get(new Key(shovel)));
    }

    /** Creates and attaches a broker's shovel manager. It starts no worker before {@link #startAfter}. */
    public static Shovels attach(Broker broker, Wiring wiring) {
        Shovels shovels = new Shovels(broker, wiring);
        broker.attach(shovels);
        broker.listen(new BrokerListener() {
            @Override
            public void applied(Change change) {
                shovels.follow(change);
            }
        });
        return shovels;
    }

    /** Starts the workers once the catalog is up to date. */
    @SuppressWarnings("FutureReturnValueIgnored") // A node that never catches up runs no shovels.
    public void startAfter(CompletableFuture<?> caughtUp) {
        caughtUp.thenRun(() -> change(() -> {
            review(); // Starts nothing yet, but marks all shovels as possibly running on other nodes.
            isStarted = true;
        }));
    }

    /** Stops all workers while this node serves no clients. */
    public void setPaused(boolean paused) {
        change(() -> isPaused = paused);
    }

    /** Stops all workers for good, and completes when they have stopped. */
    @SuppressWarnings("FutureReturnValueIgnored") // The caller waits for the returned future.
    public CompletableFuture<?> close() {
        CompletableFuture<@Nullable Void> done = new CompletableFuture<>();
        change(() -> {
            isClosed = true;
            CompletableFuture.allOf(
                            workers.values().stream().map(Worker::stopped).toArray(CompletableFuture<?>[]::new))
                    .thenRun(() -> done.complete(null));
        });
        return done;
    }

    @Override
    public @Nullable Status status(Shovel shovel) {
        Worker worker = workers.get(new Key(shovel));
        return worker == null ? null : worker.status();
    }

    @Override
    public void restart(Shovel shovel) {
        change(() -> stop(new Key(shovel)));
    }

    private void change(Runnable action) {
        loop.submit(
                (Runnable submitted) -> {
                    submitted.run();
                    reviewSoon();
                },
                action);
    }

    private void follow(Change change) {
        buffers.follow(change);
        if (change instanceof Change.ShovelSet set) {
            Key key = new Key(set.shovel());
            Worker worker = workers.get(key);
            if (worker == null || !worker.runs(set.shovel())) {
                stop(key);
                reviewSoon();
            }
        } else if (change instanceof Change.ShovelDeleted deleted) {
            Key key = new Key(deleted.vhost(), deleted.name());
            Optional.ofNullable(workers.get(key)).ifPresent(Worker::noteDeleted);
            stop(key);
            reviewSoon();
        } else if (change instanceof Change.VhostDeleted) {
            reviewSoon();
        } else if (change instanceof Change.AvailabilityChanged
                || change instanceof Change.MemberPut
                || change instanceof Change.MemberRemoved) {
            stopReplaced();
            reviewSoon();
        }
        if (change instanceof Change.UserPut
                || change instanceof Change.UserDeleted
                || change instanceof Change.PermissionSet
                || change instanceof Change.PermissionCleared
                || change instanceof Change.TopicPermissionSet
                || change instanceof Change.VhostDeleted) {
            workers.values().forEach(worker -> loop.send(worker.loop(), Worker::recheck, worker));
        }
    }

    /**
     * Stops the workers whose shovels now belong to other nodes. This cannot wait for a review: after a stall, this node
     * learns in one go that it was declared down and is up again, while another node has run its shovels in between.
     */
    private void stopReplaced() {
        for (Key key : workers.keySet()) {
            if (!isResponsible(broker.catalog().cluster(), key)) {
                elsewhere.add(key);
                stop(key);
            }
        }
    }

    private void reviewSoon() {
        if (!isReviewDue) {
            isReviewDue = true;
            loop.submit(Shovels::review, this);
        }
    }

    /** Starts and stops workers until they match the catalog. */
    private void review() {
        isReviewDue = false;
        List<Shovel> shovels = broker.catalog().shovels();
        ClusterRecord cluster = broker.catalog().cluster();
        boolean isCutOff = broker.commands().isCutOff();
        boolean serves = isStarted && !isPaused && !isClosed && !isCutOff;
        Set<Key> defined = shovels.stream().map(Key::new).collect(Collectors.toSet());
        elsewhere.retainAll(defined);
        homes.keySet().retainAll(defined);
        Set<Key> unwanted = new HashSet<>(workers.keySet());
        for (Shovel shovel : shovels) {
            Key key = new Key(shovel);
            if (!serves || !isResponsible(cluster, key)) {
                elsewhere.add(key);
            } else if (!unwanted.remove(key)) {
                startWorker(shovel, elsewhere.remove(key) && cluster.size() > 1);
            }
        }
        unwanted.forEach(this::stop);
        if (!watchesQuorum && !shovels.isEmpty()) {
            watchQuorum(isCutOff);
        }
    }

    /**
     * Stops or starts the workers when this node loses or regains its quorum. A cut-off node is not told that others
     * have taken over its shovels.
     */
    private void watchQuorum(boolean wasCutOff) {
        watchesQuorum = true;
        CatalogActor commands = broker.commands();
        commands.waits().await(loop, () -> commands.isCutOff() != wasCutOff, CatalogWaits.NO_TIMEOUT, () -> {
            watchesQuorum = false;
            review();
        });
    }

    private boolean isResponsible(ClusterRecord cluster, Key key) {
        return cluster.size() == 0
                || cluster.members().stream()
                        .map(Member::id)
                        .filter(cluster.availability()::isEligible)
                        .max(Comparator.comparing(node -> hash(node.value() + "/" + key.vhost + "/" + key.name)))
                        .equals(Optional.of(broker.incarnation().node()));
    }

    private static UUID hash(String text) {
        return UUID.nameUUIDFromBytes(text.getBytes(UTF_8));
    }

    private void startWorker(Shovel shovel, boolean takesOver) {
        Key key = new Key(shovel);
        Loop home = homes.computeIfAbsent(key, unused -> takeNextLoop());
        Worker worker = new Worker(broker, wiring, this::open, home, shovel, loop.wallMillis());
        workers.put(key, worker);
        buffers.restore(shovel);
        loop.send(home, worker::start, takesOver);
    }

    private Loop takeNextLoop() {
        nextLoop = (nextLoop + 1) % broker.loops().size();
        return broker.loops().get(nextLoop);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The future cannot fail.
    private void stop(Key key) {
        Worker worker = workers.get(key);
        if (worker != null && stopping.add(key)) {
            worker.stop(loop);
            worker.stopped()
                    .thenRun(() -> change(() -> releaseRemoteBuffers(worker.shovel())
                            .thenRun(() -> change(() -> {
                                workers.remove(key);
                                stopping.remove(key);
                            }))));
        }
    }

    /** Releases the queues in other brokers that a stopped worker has read, unless the stored shovel still reads them. */
    @SuppressWarnings("FutureReturnValueIgnored") // The futures cannot fail.
    private CompletableFuture<?> releaseRemoteBuffers(Shovel stopped) {
        Shovel stored = stopped.replaced(broker.catalog());
        ShovelSettings settings = stopped.settings();
        CompletableFuture<?> released = CompletableFuture.allOf(settings.source().end().uris().stream()
                .filter(uri -> stopped.sourceExchange() != null && !uri.isLocal())
                .filter(uri -> stored == null
                        || !readsSameExchange(stored, settings.source().end(), uri))
                .map(uri -> wiring.remote()
                        .releaseBuffer(new Endpoint.Request(loop, stopped, settings, true, uri, false), stored != null))
                .toArray(CompletableFuture<?>[]::new));
        if (!released.isDone()) {
            loop.schedule(() -> released.complete(null), RELEASE_MILLIS);
        }
        return released;
    }

    /** Another address may lead to the same broker, so only a different exchange, key or virtual host proves a change. */
    private static boolean readsSameExchange(Shovel shovel, ShovelSettings.End earlier, ShovelUri uri) {
        ShovelSettings.End source = shovel.settings().source().end();
        return Objects.equals(source.exchange(), earlier.exchange())
                && Objects.requireNonNullElse(source.exchangeKey(), "")
                        .equals(Objects.requireNonNullElse(earlier.exchangeKey(), ""))
                && source.uris().stream()
                        .anyMatch(next -> !next.isLocal() && next.vhost().equals(uri.vhost()));
    }

    /** Opens a local or remote endpoint. It runs on a worker's loop. */
    private Endpoint open(Endpoint.Request request, Endpoint.Owner owner) {
        if (!request.uri().isLocal()) {
            return wiring.remote().open(request, owner);
        }
        LocalEndpoint endpoint =
                new LocalEndpoint(broker, request, owner, wiring.clusterName().get());
        endpoint.open(wiring.authenticator());
        return endpoint;
    }
}

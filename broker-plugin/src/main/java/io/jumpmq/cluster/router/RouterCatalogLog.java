package io.jumpmq.cluster.router;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.catalog.log.CatalogLog.Batch;
import io.jumpmq.broker.catalog.log.CatalogLog.Outcome;
import io.jumpmq.broker.cluster.ClientConnections;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Timer;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.cluster.link.Wire;
import io.jumpmq.value.AmqpException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A router's catalog log. A router cannot change the catalog itself, so this sends each command to a node, and answers
 * when the resulting changes have been applied here. Even a declaration that would change nothing here is sent, because
 * this catalog may be behind, and the queue may have just been deleted.
 */
final class RouterCatalogLog implements CatalogLog, Uplink.Listener {
    /** How long a command waits for a new uplink. */
    private static final long RECONNECT_MILLIS = 3_000;

    private static final String EXCLUSIVE_QUEUES_LOST =
            "the router lost its link to the node with this connection's exclusive queues: reconnect and declare them again";

    private record Waiting(Consumer<ConnectionLease> send, Timer timeout) {}

    private final Loop loop;
    private final LongSupplier clock;
    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
    private final CompletableFuture<@Nullable Void> firstConnection = new CompletableFuture<>();

    /**
     * The connections that have declared an exclusive queue over the current uplink. Only their closing must be
     * reported to the node.
     */
    private final Set<ConnectionId> owners = new HashSet<>();

    private @Nullable Machine machine;
    private @Nullable ClientConnections connections;
    private volatile @Nullable Uplink uplink;
    private @Nullable ConnectionLease lease;

    /**
     * Creates a log that has no uplink yet.
     *
     * @param clock the same time as the loops', but readable from any thread
     */
    RouterCatalogLog(Loop loop, LongSupplier clock) {
        this.clock = clock;
        this.loop = loop;
    }

    @Override
    public void attach(Machine newMachine) {
        machine = newMachine;
    }

    Machine machine() {
        return Objects.requireNonNull(machine);
    }

    /** Completes when the router has the catalog. Any thread may call it. */
    CompletableFuture<?> firstConnection() {
        return firstConnection;
    }

    void start(Uplink newUplink, ClientConnections clients) {
        uplink = newUplink;
        connections = clients;
        newUplink.connect();
    }

    @Override
    public void connected(ConnectionLease newLease) {
        lease = newLease;
        while (!waiting.isEmpty()) {
            Waiting next = waiting.remove();
            next.timeout.cancel();
            next.send.accept(newLease);
        }
        firstConnection.complete(null);
    }

    @Override
    public void lost() {
        lease = null;
        // Close the connections that own exclusive queues now, without waiting for this catalog to show that the queues
        // are gone. A node that stops deletes these queues before it closes its links.
        owners.forEach(owner -> Objects.requireNonNull(connections).close(owner, EXCLUSIVE_QUEUES_LOST));
        owners.clear();
    }

    @Override
    public boolean isCutOff() {
        Uplink started = uplink;
        return started == null || started.isCutOffAt(clock.getAsLong());
    }

    @Override
    public void propose(Batch batch, Consumer<Outcome> answer) {
        if (batch.commands().size() == 1
                && batch.commands().get(0) instanceof Command.ReleaseConnection release
                && !owners.remove(release.connection())) {
            answer.accept(new Outcome.Committed(List.of()));
        } else {
            propose(UplinkCodec.PROPOSE, batch, outcomes -> answer.accept(outcomes.get(0)));
        }
    }

    @Override
    public void proposeEach(Batch batch, Consumer<List<Outcome>> answer) {
        propose(UplinkCodec.PROPOSE_EACH, batch, answer);
    }

    private void propose(byte kind, Batch batch, Consumer<List<Outcome>> answer) {
        whenConnected(
                current -> send(kind, batch, current, answer),
                () -> answer.accept(List.of(new Outcome.NoQuorum("this router cannot reach a node with quorum"))));
    }

    private void whenConnected(Consumer<ConnectionLease> send, Runnable giveUp) {
        if (lease != null) {
            send.accept(lease);
            return;
        }
        Timer timeout = loop.schedule(
                () -> {
                    waiting.removeIf(one -> one.send.equals(send));
                    giveUp.run();
                },
                RECONNECT_MILLIS);
        waiting.add(new Waiting(send, timeout));
    }

    private void send(byte kind, Batch batch, ConnectionLease current, Consumer<List<Outcome>> answer) {
        ByteBuf content = Unpooled.buffer();
        try {
            Wire.writeString(content, batch.user());
            UplinkCodec.COMMANDS.write(
                    content.writeBoolean(batch.awaited()),
                    batch.commands().stream().map(current::toNode).toList());
        } catch (AmqpException e) {
            answer.accept(List.of(new Outcome.Refused(0, e)));
            return;
        }
        if (content.readableBytes() > UplinkCodec.MAX_BYTES / 2) {
            answer.accept(List.of(new Outcome.TooLarge(content.readableBytes(), UplinkCodec.MAX_BYTES / 2)));
            return;
        }
        for (Command command : batch.commands()) {
            if (command instanceof Command.DeclareQueue queue && queue.exclusive()) {
                owners.add(queue.connection());
            }
        }
        Objects.requireNonNull(uplink)
                .request(
                        kind,
                        content,
                        in -> Wire.readList(in, UplinkCodec::readOutcome),
                        answer,
                        reason ->
                                answer.accept(List.of(new Outcome.Unknown("this router lost its link to " + reason))));
    }

    /**
     * Fetches all entries that a node has applied by now, through another node if the uplink is lost. It answers false
     * if the router is cut off.
     */
    void catchUp(Consumer<Boolean> done) {
        whenConnected(
                current -> Objects.requireNonNull(uplink)
                        .request(
                                UplinkCodec.CATCH_UP, Unpooled.EMPTY_BUFFER, in -> true, done, reason -> catchUp(done)),
                () -> {
                    if (isCutOff()) {
                        done.accept(false);
                    } else {
                        catchUp(done);
                    }
                });
    }

    @Override
    public void awaitOthers(Consumer<List<String>> behind) {
        Runnable giveUp = () -> behind.accept(List.of("a node that this router cannot reach"));
        whenConnected(
                current -> Objects.requireNonNull(uplink)
                        .request(
                                UplinkCodec.AWAIT_NODES,
                                Unpooled.EMPTY_BUFFER,
                                in -> Wire.readList(in, Wire::readString),
                                behind,
                                reason -> giveUp.run()),
                giveUp);
    }
}

package io.jumpmq.broker.heap;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.log.Authors;
import io.jumpmq.broker.catalog.log.CommandGate;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.security.Principal;
import io.jumpmq.security.User;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Refuses new objects while the heap of this node, or of another node of its cluster, is full. It refuses nothing until it
 * gets a {@link Usage}, which an embedded broker never does. Thread-safe.
 *
 * <p>The heap between the levels {@code FULL} and {@code EXHAUSTED} is the <i>reserve</i>. It is for connections, with their
 * channels, consumers and temporary queues, and for an operator's policies and users. Each user and each connection gets only
 * a part of it, so that an application which leaks such objects cannot lock out the others. An administrator who has used
 * up that part still gets {@link SpareConnections}.
 */
public final class HeapGuard implements CommandGate {
    /** A user's part of the reserve is the heap divided by this, for its connections and again for its declarations. */
    private static final int USER_DIVISOR = 50;

    /** A connection whose channels and consumers take the heap divided by this gets no more from the reserve. */
    private static final int CONNECTION_DIVISOR = 128;

    /** What a spare connection's channels, consumers and links may take. It is enough for a tool. */
    private static final long SPARE_BYTES = 16_000;

    /** Objects and messages together may fill this much of the heap. The collector needs the rest. */
    private static final int USABLE_PERCENT = 92;

    /** Messages keep this much of the heap, however much the objects take. */
    private static final int LEAST_ROOM_PERCENT = 3;

    /** The typical size of a binding covers this many words. Each further one is a node in a topic exchange's trie. */
    private static final int TYPICAL_WORDS = 3;

    private static final long WORD_BYTES = 200;

    private static final String DISPLACED =
            "not enough memory: the heap is full, and this connection was closed to make room"
                    + " for another administrator's login. Delete or close the objects that 'jumpmq problems' names";

    /** What the objects of this node take. {@code heapBytes} is 0 if nothing measures the heap. */
    public record Usage(HeapLevel level, long objectBytes, long heapBytes) {}

    private record Fullest(NodeId node, HeapLevel level) {}

    private final Catalog catalog;
    private final NodeId self;
    private final MemoryBudget messages;
    private final Creations creations;
    private final Map<List<String>, UserObjects> users = new ConcurrentHashMap<>();
    private final SpareConnections spare = new SpareConnections();
    private final AtomicLong createdBytes = new AtomicLong();
    private final AtomicLong extraBytes = new AtomicLong();
    private final AtomicLong wakeAtBytes = new AtomicLong(Long.MAX_VALUE);
    private volatile Runnable wake = () -> {};
    private volatile Usage usage = new Usage(HeapLevel.NORMAL, 0, 0);
    private volatile Fullest fullest;
    private Map<NodeId, HeapLevel> others = Map.of();

    public HeapGuard(Catalog catalog, NodeId self, MemoryBudget messages) {
        this.catalog = catalog;
        this.self = self;
        this.messages = messages;
        this.creations = new Creations(catalog);
        this.fullest = new Fullest(self, HeapLevel.NORMAL);
    }

    // Reports to the guard.

    /** Sets the state of this node's heap. Messages then get no more memory than the objects leave. */
    public void report(Usage now) {
        synchronized (this) {
            boolean fills = isFull(now.level) && !isFull(usage.level);
            usage = now;
            findFullest(fills);
        }
        if (!isFull(now.level)) {
            spare.clear();
        }
        messages.confine(roomBytes());
    }

    /** Sets the levels that the reachable other nodes have reported. */
    public synchronized void reportOthers(Map<NodeId, HeapLevel> levels) {
        others = levels;
        findFullest(false);
    }

    private void findFullest(boolean hasFilledHere) {
        Fullest found = new Fullest(self, usage.level);
        for (Map.Entry<NodeId, HeapLevel> other : others.entrySet()) {
            if (!found.level.isAtLeast(other.getValue())) {
                found = new Fullest(other.getKey(), other.getValue());
            }
        }
        boolean fills = isFull(found.level) && !isFull(fullest.level);
        if (fills) {
            creations.clearReserve();
        }
        if (fills || hasFilledHere) {
            users.values().forEach(UserObjects::mark);
        }
        fullest = found;
    }

    private static boolean isFull(HeapLevel level) {
        return level.isAtLeast(HeapLevel.FULL);
    }

    /** Counts what a change adds to the heap, through whichever node it has come. */
    public void applied(Change change) {
        if (change instanceof Change.QueueDeclared queue) {
            created(ObjectKind.QUEUE.typicalBytes(), bytes(queue.arguments()));
        } else if (change instanceof Change.ExchangeDeclared exchange) {
            created(ObjectKind.EXCHANGE.typicalBytes(), bytes(exchange.arguments()));
        } else if (change instanceof Change.BindingAdded binding) {
            long words = 1 + binding.key().chars().filter(c -> c == '.').count();
            long ofKey = Math.max(0, words - TYPICAL_WORDS) * WORD_BYTES;
            created(ObjectKind.BINDING.typicalBytes(), ofKey + bytes(binding.arguments()));
        } else if (change instanceof Change.GlobalParameterSet parameter) {
            created(ObjectKind.PARAMETER.typicalBytes(), parameter.value().length());
        }
    }

    /** A table is held both encoded and decoded. */
    private static long bytes(FieldTable arguments) {
        return arguments.isEmpty() ? 0 : 2L * arguments.encoded().length;
    }

    void created(long typical, long extra) {
        if (extra > 0) {
            extraBytes.addAndGet(extra);
        }
        long total = createdBytes.addAndGet(typical + extra);
        if (total >= wakeAtBytes.get() && wakeAtBytes.getAndSet(Long.MAX_VALUE) != Long.MAX_VALUE) {
            wake.run();
        }
    }

    // What the guard tells.

    /** The option for Java that sets a heap in which so many bytes of objects cause no warning. */
    public static String heapOptionFor(long objectBytes) {
        long stepMib = 256;
        return "-Xmx" + (2 * (objectBytes >> 20) / stepMib + 1) * stepMib + "m";
    }

    public Usage usage() {
        return usage;
    }

    /** The part of the heap that the objects leave for messages and requests; unlimited while they take under a third. */
    public long roomBytes() {
        Usage now = usage;
        long percent = now.heapBytes / 100;
        return now.objectBytes <= now.heapBytes / 3
                ? Long.MAX_VALUE
                : Math.max(LEAST_ROOM_PERCENT * percent, USABLE_PERCENT * percent - now.objectBytes);
    }

    /** The estimated size of all objects that were ever created. Deletions do not lower it. */
    public long createdBytes() {
        return createdBytes.get();
    }

    /** The part of {@link #createdBytes} that exceeds the objects' typical sizes, such as their arguments. */
    public long extraBytes() {
        return extraBytes.get();
    }

    /** Runs an action once, on any thread, when {@link #createdBytes} reaches a value. It replaces an earlier action. */
    public void whenCreated(long bytes, Runnable action) {
        wake = action;
        wakeAtBytes.set(bytes);
    }

    public Census census() {
        return new Census(catalog, self, users.values());
    }

    /** The objects that probably take the most memory. */
    public Census.@Nullable Group largestGroup() {
        Census.Group group = census().largest();
        return group == null || !group.user().isEmpty() ? group : creations.withCreator(group);
    }

    // Connections.

    /**
     * Begins to count a connection. The caller must close the result.
     *
     * @param origin see {@link io.jumpmq.security.Peer#origin}
     * @param close asks the connection to close, from any thread; see {@link SpareConnections}
     * @throws HeapFullException if the heap has no room for the connection, and its user is not an administrator
     */
    public ConnectionObjects connect(String vhost, Principal user, Object origin, Consumer<String> close) {
        UserObjects all = users.compute(List.of(vhost, user.name()), (key, known) -> {
            UserObjects its = known == null ? new UserObjects(vhost, user.name()) : known;
            its.add(ObjectKind.CONNECTION, 1);
            return its;
        });
        ConnectionObjects connection =
                new ConnectionObjects(this, all, user.tags().contains(User.ADMINISTRATOR));
        Usage here = usage;
        if (connection.isAdministrator()
                && isFull(here.level)
                && all.bytesSinceMark() + SPARE_BYTES > here.heapBytes / USER_DIVISOR) {
            spare.add(connection, List.of(user.name(), origin), () -> close.accept(DISPLACED));
        }
        try {
            connection.requireRoom(ObjectKind.CONNECTION, ReplyCode.NOT_ALLOWED);
        } catch (HeapFullException e) {
            connection.close();
            throw e;
        }
        created(ObjectKind.CONNECTION.typicalBytes(), 0);
        return connection;
    }

    void closed(ConnectionObjects connection) {
        spare.remove(connection);
        UserObjects user = connection.user();
        users.computeIfPresent(
                List.of(user.vhost(), user.name()),
                (key, known) -> known.count(ObjectKind.CONNECTION) == 0 ? null : known);
    }

    void requireRoom(ObjectKind kind, ReplyCode refusal, ConnectionObjects connection) {
        Usage here = usage;
        // A consumer also takes memory on the node of its queue, whereas a connection or channel takes none elsewhere.
        boolean isLocal = kind == ObjectKind.CONNECTION || kind == ObjectKind.CHANNEL;
        Fullest limiting = isLocal ? new Fullest(self, here.level) : fullest;
        if (!isFull(limiting.level) || here.heapBytes == 0) {
            return;
        }
        boolean fits = (limiting.level == HeapLevel.FULL || connection.isAdministrator())
                && connection.user().bytesSinceMark() <= here.heapBytes / USER_DIVISOR
                && connection.typicalBytes() <= here.heapBytes / CONNECTION_DIVISOR;
        if (!fits && !(connection.typicalBytes() < SPARE_BYTES && spare.contains(connection))) {
            throw refusal(refusal, kind, limiting.node);
        }
    }

    // Commands.

    @Override
    public int countUnrestricted(List<Command> commands) {
        if (!isFull(fullest.level)) {
            return commands.size();
        }
        return (int) commands.stream()
                .takeWhile(command -> Creation.of(command, catalog) == null)
                .count();
    }

    /** The broker's own commands always pass, and so do the definitions that a node loads at its start. */
    @Override
    public void admit(List<Command> commands, String user, boolean areAtomic) {
        Usage here = usage;
        if (here.heapBytes == 0 || !Authors.isUser(user)) {
            return;
        }
        List<Creation> wanted = commands.stream()
                .flatMap(command -> Stream.ofNullable(Creation.of(command, catalog)))
                .toList();
        if (wanted.isEmpty()) {
            return;
        }
        Fullest limiting = fullest;
        if (areAtomic && isFull(limiting.level)) {
            boolean fits = limiting.level == HeapLevel.FULL
                    && wanted.stream().allMatch(Creation::mayUseReserve)
                    && creations.tryReserve(wanted, user, here.heapBytes / USER_DIVISOR);
            if (!fits) {
                throw refusal(ReplyCode.PRECONDITION_FAILED, wanted.get(0).kind(), limiting.node);
            }
        } else if (areAtomic && wanted.size() > Creations.IN_RESERVE_PER_CONNECTION) {
            requireRoomForImport(wanted, here);
        }
        wanted.forEach(creation -> creations.note(creation, user));
    }

    /** An import cannot be measured before it is applied, so this is the one decision that rests on typical sizes. */
    private void requireRoomForImport(List<Creation> wanted, Usage here) {
        long addedBytes = Creations.typicalBytes(wanted);
        long neededBytes = here.objectBytes + addedBytes;
        if (neededBytes > HeapLevel.FULL.bytes(here.heapBytes)) {
            throw new HeapFullException(
                    ReplyCode.PRECONDITION_FAILED,
                    String.format(
                            Locale.ROOT,
                            "not enough memory: the %,d new objects need about %,d MiB of the heap, and %,d MiB are left for"
                                    + " objects. Nothing was changed. Delete unused objects, or restart the node with %s",
                            wanted.size(),
                            addedBytes >> 20,
                            Math.max(0, HeapLevel.FULL.bytes(here.heapBytes) - here.objectBytes) >> 20,
                            heapOptionFor(neededBytes)));
        }
    }

    /** Only the exchanges and bindings count, because a copy of the catalog does not run its queues. */
    @Override
    public void admitCopy(Supplier<List<Change>> copy, String user) {
        long roomBytes = roomBytes();
        if (roomBytes == Long.MAX_VALUE || !Authors.isUser(user)) {
            return;
        }
        long copyBytes = 0;
        for (Change change : copy.get()) {
            if (change instanceof Change.ExchangeDeclared) {
                copyBytes += ObjectKind.EXCHANGE.typicalBytes();
            } else if (change instanceof Change.BindingAdded) {
                copyBytes += ObjectKind.BINDING.typicalBytes();
            }
        }
        if (copyBytes > roomBytes) {
            throw new HeapFullException(
                    ReplyCode.PRECONDITION_FAILED,
                    String.format(
                            Locale.ROOT,
                            "not enough memory: checking this request against the existing exchanges and bindings needs about"
                                    + " %,d MiB of the heap, and %,d MiB are left. Nothing was changed. Delete unused objects,"
                                    + " or restart the node with %s",
                            copyBytes >> 20,
                            roomBytes >> 20,
                            heapOptionFor(usage.objectBytes + copyBytes)));
        }
    }

    private HeapFullException refusal(ReplyCode reply, ObjectKind kind, NodeId node) {
        Member member = catalog.cluster().member(node);
        return new HeapFullException(
                reply,
                "not enough memory for another " + kind.singular() + ": the heap of "
                        + (member == null ? "this node" : "node '" + member.name() + "'")
                        + " is full. Delete or close the objects that 'jumpmq problems' names, or raise the heap (-Xmx)");
    }
}

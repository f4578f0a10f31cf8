package io.jumpmq.broker.heap;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueRecord;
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
 * <p>Lasting objects stop at {@link HeapLevel#FULL}, which includes the reserve for a failover. What a worker needs stops only
 * at {@link HeapLevel#EXHAUSTED}, which does not: connections, channels, consumers, and a few temporary queues for each
 * connection. Administrators then still get {@link SpareConnections}.
 */
public final class HeapGuard implements CommandGate {
    /** Objects and messages together may fill this much of the heap. The collector needs the rest. */
    private static final int USABLE_PERCENT = 92;

    /** Messages keep this much of the heap, however much the objects take. */
    private static final int LEAST_ROOM_PERCENT = 3;

    /** The typical size of a binding covers this many words. Each further one is a node in a topic exchange's trie. */
    private static final int TYPICAL_WORDS = 3;

    private static final long WORD_BYTES = 200;

    /**
     * What the objects of this node take.
     *
     * @param failoverBytes see {@link Census#failoverBytes}
     * @param heapBytes 0 if nothing measures the heap
     */
    public record Usage(HeapLevel level, long objectBytes, long failoverBytes, long heapBytes) {
        /** The objects and the reserve together. */
        public long neededBytes() {
            return objectBytes + failoverBytes;
        }
    }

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
    private volatile Usage usage = new Usage(HeapLevel.NORMAL, 0, 0, 0);
    private volatile Map<NodeId, HeapLevel> others = Map.of();

    // During a measurement, the values of createdBytes at which the two refusing levels begin.
    private volatile long fullAtBytes = Long.MAX_VALUE;
    private volatile long exhaustedAtBytes = Long.MAX_VALUE;

    public HeapGuard(Catalog catalog, NodeId self, MemoryBudget messages) {
        this.catalog = catalog;
        this.self = self;
        this.messages = messages;
        this.creations = new Creations(catalog);
    }

    // Reports to the guard.

    /** Sets the state of this node's heap. Messages then get no more memory than the objects leave. */
    public void report(Usage now) {
        usage = now;
        fullAtBytes = Long.MAX_VALUE;
        exhaustedAtBytes = Long.MAX_VALUE;
        if (now.level != HeapLevel.EXHAUSTED) {
            spare.clear();
        }
        if (nodeAt(HeapLevel.FULL) == null) {
            creations.forgetUrgent();
        }
        messages.confine(roomBytes());
    }

    /**
     * Until the next {@link #report}, raises the level when {@link #createdBytes} reaches these values. A measurement can take
     * seconds, in which a leak could fill the rest of the heap.
     */
    public void limitGrowth(long fullAtBytes, long exhaustedAtBytes) {
        this.fullAtBytes = fullAtBytes;
        this.exhaustedAtBytes = exhaustedAtBytes;
    }

    /** Sets the levels that the reachable other nodes have reported. */
    public void reportOthers(Map<NodeId, HeapLevel> levels) {
        others = levels;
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

    /** The level by which this node's heap refuses objects now; see {@link #limitGrowth}. */
    public HeapLevel level() {
        HeapLevel reported = usage.level;
        long created = createdBytes.get();
        if (created >= exhaustedAtBytes) {
            return HeapLevel.EXHAUSTED;
        }
        return created >= fullAtBytes && !reported.isAtLeast(HeapLevel.FULL) ? HeapLevel.FULL : reported;
    }

    /** A node that has reached a level, preferably this one. */
    private @Nullable NodeId nodeAt(HeapLevel least) {
        if (level().isAtLeast(least)) {
            return self;
        }
        for (Map.Entry<NodeId, HeapLevel> other : others.entrySet()) {
            if (other.getValue().isAtLeast(least)) {
                return other.getKey();
            }
        }
        return null;
    }

    /** The part of the heap that the objects and the reserve leave for messages and requests; unlimited while they take under a third. */
    public long roomBytes() {
        Usage now = usage;
        long percent = now.heapBytes / 100;
        return now.neededBytes() <= now.heapBytes / 3
                ? Long.MAX_VALUE
                : Math.max(LEAST_ROOM_PERCENT * percent, USABLE_PERCENT * percent - now.neededBytes());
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
        SpareConnections.Login administrator = user.tags().contains(User.ADMINISTRATOR)
                ? new SpareConnections.Login(List.of(user.name(), origin), close)
                : null;
        ConnectionObjects connection = new ConnectionObjects(this, all, administrator);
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
        if (level() == HeapLevel.EXHAUSTED && !spare.admit(connection)) {
            throw refusal(refusal, kind, self);
        }
    }

    /**
     * Checks the heap of a queue's node, if that is another one, because a consumer takes memory there too.
     *
     * @throws HeapFullException if that heap is exhausted
     */
    public void requireRoomAtLeader(QueueRecord queue) {
        NodeId leader = queue.leaderNode().node();
        if (others.get(leader) == HeapLevel.EXHAUSTED) {
            throw refusal(ReplyCode.PRECONDITION_FAILED, ObjectKind.CONSUMER, leader);
        }
    }

    // Commands.

    @Override
    public int countUnrestricted(List<Command> commands) {
        if (nodeAt(HeapLevel.FULL) == null) {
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
        NodeId full = nodeAt(HeapLevel.FULL);
        if (areAtomic && full != null) {
            NodeId exhausted = nodeAt(HeapLevel.EXHAUSTED);
            if (exhausted != null
                    || !wanted.stream().allMatch(Creation::isUrgent)
                    || !creations.tryAddUrgent(wanted, user, connectionsOf(user))) {
                throw refusal(
                        ReplyCode.PRECONDITION_FAILED, wanted.get(0).kind(), exhausted == null ? full : exhausted);
            }
        } else if (areAtomic && wanted.size() > Creations.URGENT_PER_CONNECTION) {
            requireRoomForImport(wanted.size(), ImportSize.bytesOf(commands, catalog), here);
        }
        wanted.forEach(creation -> creations.note(creation, user));
    }

    private long connectionsOf(String name) {
        return users.values().stream()
                .filter(user -> user.name().equals(name))
                .mapToLong(user -> user.count(ObjectKind.CONNECTION))
                .sum();
    }

    /** An import cannot be measured before it is applied, so this is the one decision that rests on typical sizes. */
    private void requireRoomForImport(int objects, long addedBytes, Usage here) {
        long neededBytes = here.neededBytes() + addedBytes;
        if (neededBytes > HeapLevel.FULL.bytes(here.heapBytes)) {
            throw new HeapFullException(
                    ReplyCode.PRECONDITION_FAILED,
                    String.format(
                            Locale.ROOT,
                            "not enough memory: the %,d new objects need about %,d MiB of the heap, and %,d MiB are left for"
                                    + " objects. Nothing was changed. Delete unused objects, or restart the node with %s",
                            objects,
                            addedBytes >> 20,
                            Math.max(0, HeapLevel.FULL.bytes(here.heapBytes) - here.neededBytes()) >> 20,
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
                            heapOptionFor(usage.neededBytes() + copyBytes)));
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

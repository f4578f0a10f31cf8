package io.jumpmq.cluster;

import io.microraft.statemachine.StateMachine;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of the Raft tests. It appends each command once, in the agreed order. It answers a command with its
 * position, and a read with its content.
 */
final class CommandLog implements StateMachine {
    /** A request for the current content. */
    enum Read {
        ALL
    }

    /** How many commands there are, and a digest of them in their order. */
    record Content(int size, long digest) {}

    /**
     * The operation that a new leader appends. Each is a distinct object, so that the operations of two terms can be
     * told apart.
     */
    private record NewTerm(RaftNodeName leader, long number) {}

    private record Chunk(List<RaftAppend> commands) {}

    private final RaftNodeName node;
    private final Set<Flaw> flaws;
    private final SimulatedRaftStore store;
    private final RaftInvariants invariants;
    private final Runnable onEntry;
    private final List<RaftAppend> commands = new ArrayList<>();
    private final List<Long> digests = new ArrayList<>(List.of(0L));
    private final Map<RaftAppend, Integer> positions = new HashMap<>();
    private @Nullable RaftAppend overtaken;
    private long newTerms;
    private int entriesSinceSnapshot;

    CommandLog(
            RaftNodeName node, SimulatedRaftStore store, RaftInvariants invariants, Set<Flaw> flaws, Runnable onEntry) {
        this.onEntry = onEntry;
        this.node = node;
        this.store = store;
        this.invariants = invariants;
        this.flaws = flaws;
    }

    /** The number of log entries applied since the last snapshot. */
    int entriesSinceSnapshot() {
        return entriesSinceSnapshot;
    }

    Content content() {
        return content(commands.size());
    }

    /** The content when the log had this many commands. */
    Content content(int size) {
        return new Content(size, digests.get(size));
    }

    boolean isAt(int position, RaftAppend command) {
        return position < commands.size() && commands.get(position).equals(command);
    }

    boolean allDiffer() {
        return positions.size() == commands.size();
    }

    @Override
    public Object runOperation(long index, Object operation) {
        if (operation == Read.ALL) {
            return content();
        }
        invariants.applied(node, index, store, operation);
        entriesSinceSnapshot++;
        onEntry.run();
        return operation instanceof RaftAppend command ? apply(command) : content();
    }

    private int apply(RaftAppend command) {
        if (flaws.contains(Flaw.OUT_OF_ORDER)
                && overtaken == null
                && node.name().equals("n2")) {
            overtaken = command;
            return commands.size() + 1;
        }
        int position = append(command);
        if (overtaken != null && !positions.containsKey(overtaken)) {
            append(overtaken);
        }
        return position;
    }

    private int append(RaftAppend command) {
        Integer known = positions.get(command);
        if (known != null && !flaws.contains(Flaw.FORGOTTEN_REQUESTS)) {
            return known;
        }
        positions.put(command, commands.size());
        commands.add(command);
        digests.add((digests.get(digests.size() - 1) * 31 + command.client()) * 1_000_003 + command.number());
        return commands.size() - 1;
    }

    /**
     * Takes a snapshot with a chunk size that depends on the node, so that combining the chunks of two nodes gives a
     * wrong state.
     */
    @Override
    public void takeSnapshot(long index, Consumer<Object> chunks) {
        entriesSinceSnapshot = 0;
        int chunkSize = 16 + Math.floorMod(node.name().hashCode(), 8);
        for (int from = 0; from == 0 || from < commands.size(); from += chunkSize) {
            chunks.accept(new Chunk(List.copyOf(commands.subList(from, Math.min(from + chunkSize, commands.size())))));
        }
    }

    @Override
    public void installSnapshot(long index, List<Object> chunks) {
        entriesSinceSnapshot = 0;
        commands.clear();
        positions.clear();
        digests.subList(1, digests.size()).clear();
        for (Object chunk : chunks) {
            ((Chunk) chunk).commands().forEach(this::append);
        }
    }

    @Override
    public Object getNewTermOperation() {
        return new NewTerm(node, newTerms++);
    }
}

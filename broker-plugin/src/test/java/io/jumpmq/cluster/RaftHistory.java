package io.jumpmq.cluster;

import java.util.HashMap;
import java.util.Map;

/**
 * Checks the clients' answers for linearizability: an operation takes effect after all operations that had been
 * answered when it began. An append returns its position in the {@link CommandLog}, and a read returns that log's size.
 * So a single number, the highest of these, describes what the clients have seen.
 */
final class RaftHistory {
    private final RaftInvariants invariants;
    private final Map<RaftAppend, Integer> appends = new HashMap<>();
    private final Map<Integer, CommandLog.Content> reads = new HashMap<>();
    private int seen;
    private int answers;

    RaftHistory(RaftInvariants invariants) {
        this.invariants = invariants;
    }

    /** The highest position that any client has seen. An operation that begins now must come after it. */
    int seen() {
        return seen;
    }

    int answers() {
        return answers;
    }

    void appended(RaftAppend command, int position, int seenBefore) {
        answers++;
        if (position < seenBefore) {
            invariants.violated(
                    command + " is at " + position + ", though " + seenBefore + " had been seen before it began");
        }
        Integer before = appends.put(command, position);
        if (before != null && before != position) {
            invariants.violated(command + " is at " + position + " and at " + before);
        }
        seen = Math.max(seen, position + 1);
    }

    void read(CommandLog.Content content, int seenBefore) {
        answers++;
        if (content.size() < seenBefore) {
            invariants.violated(
                    "a read finds " + content.size() + ", though " + seenBefore + " had been seen before it began");
        }
        CommandLog.Content before = reads.put(content.size(), content);
        if (before != null && !before.equals(content)) {
            invariants.violated("two reads of " + content.size() + " differ");
        }
        seen = Math.max(seen, content.size());
    }

    /** Returns the checker for a read that begins now. */
    RaftAnswer<CommandLog.Content> reader() {
        int before = seen;
        return new RaftAnswer<>() {
            @Override
            public void answered(CommandLog.Content content) {
                read(content, before);
            }

            @Override
            public void failed() {}
        };
    }

    /** Returns the checker for an append that begins now. */
    RaftAnswer<Integer> appender(RaftAppend command) {
        int before = seen;
        return new RaftAnswer<>() {
            @Override
            public void answered(Integer position) {
                appended(command, position, before);
            }

            @Override
            public void failed() {}
        };
    }

    /** Checks that every answered append is in the log, at the position that the client was told. */
    void checkAgainst(CommandLog agreed) {
        appends.forEach((command, position) -> {
            if (!agreed.isAt(position, command)) {
                invariants.violated(command + " was answered with " + position + " and is not there");
            }
        });
        reads.forEach((size, content) -> {
            if (size > agreed.content().size() || !agreed.content(size).equals(content)) {
                invariants.violated("a read saw " + size + " commands that are not there");
            }
        });
        if (!agreed.allDiffer()) {
            invariants.violated("a command is there twice");
        }
    }
}

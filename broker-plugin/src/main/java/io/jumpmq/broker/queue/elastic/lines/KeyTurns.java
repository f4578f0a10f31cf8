package io.jumpmq.broker.queue.elastic.lines;

import io.jumpmq.broker.queue.elastic.turns.Turns;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The {@link KeyLine}s of one shared line. Those that are not parked take turns with each other and with that line. */
final class KeyTurns {
    private final Map<Long, KeyLine> byHash = new HashMap<>();

    /** The lines that are not parked, by the position of their oldest message. */
    private final TreeMap<Long, KeyLine> unparked = new TreeMap<>();

    /** Those lines and the shared line, in the order of their next turns. */
    private final Set<MessageLine> turns = new LinkedHashSet<>();

    /** Those whose first message is due, by rank. They get every other turn. */
    private final TreeMap<Long, KeyLine> due = new TreeMap<>();

    private boolean hadDueTurn;
    private int parkedMessages;
    private int unparkedMessages;

    KeyTurns(SharedLine shared) {
        turns.add(shared);
    }

    Map<Long, KeyLine> byHash() {
        return byHash;
    }

    Set<MessageLine> turns() {
        return turns;
    }

    int parkedMessages() {
        return parkedMessages;
    }

    int unparkedMessages() {
        return unparkedMessages;
    }

    /** Adds a line's indexed messages to the counts, or subtracts them. */
    void count(KeyLine line, int sign) {
        parkedMessages += line.isParked() ? sign * line.indexedCount() : 0;
        unparkedMessages += line.isParked() ? 0 : sign * line.indexedCount();
    }

    /** The one with the oldest message among the shared line and the lines that are not parked. */
    MessageLine front(SharedLine shared) {
        return unparkedMessages == 0 || shared.headPosition() < unparked.firstKey()
                ? shared
                : unparked.firstEntry().getValue();
    }

    /** Gives a line that is not parked the last turn. */
    void enter(KeyLine line) {
        unparked.put(line.indexedHead(), line);
        turns.add(line);
    }

    /** Ends {@link #enter}, because the line is parked or has another first message. */
    void leave(KeyLine line) {
        unparked.remove(line.indexedHead());
        turns.remove(line);
        setDue(line, Turns.NOT_DUE);
    }

    void setDue(KeyLine line, long rank) {
        due.remove(line.dueRank());
        line.setDueRank(rank);
        if (rank != Turns.NOT_DUE) {
            due.put(rank, line);
        }
    }

    /** The line whose turn it is, among those whose first message may be delivered; null if there is none. */
    @Nullable MessageLine nextInTurn(SharedLine shared, long gate) {
        KeyLine first = due.isEmpty() ? null : due.firstEntry().getValue();
        if (first != null && (!hadDueTurn || Turns.isUrgent(first.dueRank())) && shared.mayDeliver(first, gate)) {
            return first;
        }
        for (MessageLine part : turns) {
            if (shared.mayDeliver(part, gate) && (part != shared || !shared.awaitsSearch())) {
                return part;
            }
        }
        return shared.mayDeliver(shared, gate) ? shared : null;
    }

    void endTurn(MessageLine part) {
        hadDueTurn = part.dueRank() != Turns.NOT_DUE;
        if (turns.remove(part)) {
            turns.add(part);
        }
    }
}

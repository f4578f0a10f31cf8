package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.log.CatalogLog.Batch;
import io.jumpmq.broker.catalog.log.CatalogLog.Decision;
import io.jumpmq.broker.catalog.log.CatalogLog.Outcome;
import io.jumpmq.broker.catalog.log.RefusedCommandException;
import io.jumpmq.broker.loop.Loop;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Answers declarations that change nothing, without an entry in the log. Many clients repeat them before each publish.
 *
 * <p>This node's catalog may lack a deletion that another node has already confirmed. So the node asks the leader for
 * Raft's <i>read index</i>, applies the log up to it, and only then evaluates the request. All requests that arrive
 * during one such round share the next. Whenever that fails, the waiting requests enter the log in their order, like any
 * other request. This class runs on the catalog's loop.
 */
final class RedundantRequests {
    /** The answer of a node that cannot give the read index. */
    static final long NO_INDEX = -1;

    /** A round that takes longer has probably lost a message. */
    private static final long ROUND_MILLIS = 500;

    /** The limit for waiting requests. Further ones enter the log, which limits its own requests. */
    private static final int MAX_WAITING = 10_000;

    /**
     * A request that has no answer yet.
     *
     * @param isSequence whether its commands are evaluated separately: see {@link Request}
     */
    record Asked(Batch batch, boolean isSequence, Consumer<List<Outcome>> answer, long askedMillis) {}

    /** The catalog's log. */
    interface Log {
        Decision decide(Batch batch);

        long appliedIndex();

        /** Asks the leader for the read index, which is then passed to {@link #answered}. */
        void askForReadIndex(long round);

        void append(Asked request);
    }

    private final Loop loop;
    private final Log log;
    private final Deque<Asked> waiting = new ArrayDeque<>();

    /** The number of requests at the head of {@link #waiting} that arrived before the current round began. */
    private int inRound;

    private long round;
    private long roundMillis;
    private long readIndex = NO_INDEX;

    /** @param firstRound a number that no earlier process of this node has used, so that it cannot get their answers */
    RedundantRequests(Loop loop, Log log, long firstRound) {
        this.loop = loop;
        this.log = log;
        this.round = firstRound;
    }

    /** Takes a request if it would change nothing in this node's catalog, and returns whether it did. */
    boolean offer(Asked request) {
        if (waiting.size() >= MAX_WAITING || outcomesOf(request) == null) {
            return false;
        }
        waiting.add(request);
        if (waiting.size() == 1) {
            loop.atTurnEnd(this::beginRound);
        }
        return true;
    }

    private void beginRound() {
        if (inRound == 0 && !waiting.isEmpty()) {
            inRound = waiting.size();
            roundMillis = loop.nowMillis();
            readIndex = NO_INDEX;
            log.askForReadIndex(++round);
        }
    }

    /** Takes the leader's answer, which may be {@link #NO_INDEX}. */
    void answered(long itsRound, long index) {
        if (itsRound != round || inRound == 0) {
            return;
        }
        if (index == NO_INDEX) {
            appendAll();
        } else {
            readIndex = index;
            applied();
        }
    }

    /** Answers the requests of the current round if this node has caught up. */
    void applied() {
        if (inRound == 0 || readIndex == NO_INDEX || log.appliedIndex() < readIndex) {
            return;
        }
        loop.atTurnEnd(this::beginRound);
        while (inRound > 0) {
            List<Outcome> outcomes = outcomesOf(waiting.getFirst());
            if (outcomes == null) {
                appendAll();
            } else {
                inRound--;
                waiting.removeFirst().answer.accept(outcomes);
            }
        }
    }

    /** Ends a round that has taken too long. Call it periodically. */
    void tick() {
        if (inRound > 0 && loop.nowMillis() - roundMillis >= ROUND_MILLIS) {
            appendAll();
        }
    }

    /** Passes all waiting requests to the log. Call it before any other request enters the log, to keep their order. */
    void appendAll() {
        inRound = 0;
        while (!waiting.isEmpty()) {
            log.append(waiting.removeFirst());
        }
    }

    /** The outcomes of a request on the present catalog; null if it needs an entry in the log. */
    private @Nullable List<Outcome> outcomesOf(Asked request) {
        List<Command> commands = request.batch.commands();
        if (!commands.stream().allMatch(RedundantRequests::isOftenRedundant)) {
            return null;
        }
        try {
            // One by one, because several commands would be decided on a copy of the catalog.
            for (Batch single : request.batch.each()) {
                if (!log.decide(single).noted().isEmpty()) {
                    return null;
                }
            }
        } catch (RefusedCommandException e) {
            return commands.size() == 1 ? List.of(new Outcome.Refused(e.index(), e.reason())) : null;
        }
        return Collections.nCopies(request.isSequence ? commands.size() : 1, new Outcome.Committed(List.of()));
    }

    /** Other commands nearly always change something, and deciding them twice could be costly. */
    private static boolean isOftenRedundant(Command command) {
        return command instanceof Command.DeclareQueue
                || command instanceof Command.DeclareExchange
                || command instanceof Command.Bind
                || (command instanceof Command.DeleteQueue delete && delete.namesUnknownQueue());
    }
}

package io.jumpmq.broker.queue.elastic.turns;

import io.jumpmq.broker.queue.index.IdHeap;
import io.jumpmq.broker.queue.index.PositionList;

/**
 * Chooses which messages on disk one load reads for the owners that ask. Most are their oldest, up to a horizon that they
 * have in common. So the loads move through the log together, and the disk reads each part of it about once. The others
 * are chosen by turn, wherever they are, so that no owner, tenant or line waits for another's backlog.
 *
 * <p>While the disk is faster than the consumers, every line is loaded when its turn comes, and the turns alone decide the
 * order. Reasons: {@code docs/decisions/0029-cold-backlogs.md}.
 */
public final class LoadChoice {
    /** The load, and the lines from which it reads. */
    public interface Target {
        RankedLine line(int id);

        /** Adds about {@code depth} of a line's next messages, but none above a position, and returns their number. */
        int add(int lineId, int depth, long last);
    }

    /** An owner's lanes get this fraction of its share by turn, and a lane's lines at most this fraction of that. */
    private static final int BY_TURN_DIVISOR = 4;

    /** In a lane that has run out of messages in memory, a line is chosen by turn once it has missed so many rounds. */
    private static final int MAX_MISSED_ROUNDS = 4;

    /** A lane or a line may take this much more than its part of the backlog, so that it catches up if it lags. */
    private static final double CATCH_UP = 1.5;

    private static final long ANYWHERE = PositionList.NONE;

    private final Turns turns;
    private final int share;
    private final long horizon;
    private final Target target;

    /** The number of messages that the current owner has got. */
    private int taken;

    /**
     * Begins a choice.
     *
     * @param share how many messages one owner may have in memory
     * @param horizon the highest position that is chosen for its age alone
     */
    public LoadChoice(Turns turns, int share, long horizon, Target target) {
        this.turns = turns;
        this.share = share;
        this.horizon = horizon;
        this.target = target;
    }

    /** Chooses at most about one share of an owner's messages. */
    public void addFor(Owner owner) {
        taken = 0;
        int laneShare = owner.laneShare(share);
        owner.lanesOnDisk(false).visit(lane -> {
            int before = taken;
            addTurnOf(turns.lane(lane), laneShare);
            taken = Math.max(
                    taken, before + 1); // Each lane counts as a message, so that idle lanes cannot make this loop long.
            return taken < partByTurn(share);
        });
        int room = share - owner.linesInMemory();
        IdHeap byAge = owner.lanesOnDisk(true);
        byAge.visit(id -> {
            if (taken >= room || byAge.firstKey() > horizon) {
                return false;
            }
            Lane lane = turns.lane(id);
            double part = CATCH_UP * share * lane.ready() / Math.max(owner.ready(), lane.ready());
            int lacking = (int) Math.ceil(part) - lane.byAge(true).size();
            addOldest(lane, Math.min(room, taken + lacking), part, horizon);
            return true;
        });
    }

    /** Adds a lane's part by turn: its lines whose turn has come, and then its oldest. */
    private void addTurnOf(Lane lane, int laneShare) {
        int most = partByTurn(laneShare);
        int end = taken + Math.min(most, laneShare - lane.byAge(true).size());
        addLinesInTurn(lane, true, taken + partByTurn(most), laneShare);
        addLinesInTurn(lane, false, taken + partByTurn(most), laneShare);
        addOldest(lane, end, laneShare, ANYWHERE);
    }

    /**
     * Adds the lines of one kind that have waited long enough, until {@link #taken} reaches {@code end}. While the lane has
     * messages in memory, those are the lines that rank before them. Otherwise the disk is what limits the lane, and a read
     * out of the log's order would slow it further.
     */
    private void addLinesInTurn(Lane lane, boolean isPreferred, int end, int laneShare) {
        IdHeap onDisk = lane.heapFor(isPreferred, false);
        long firstInMemory = lane.heapFor(isPreferred, true).firstKey();
        boolean hasRunOut = lane.byAge(true).isEmpty();
        long round = Math.max(lane.lines(), 2L * laneShare);
        onDisk.visit(id -> {
            RankedLine line = target.line(id);
            boolean hasTurn = hasRunOut
                    ? lane.turns() - line.waitsSince() >= MAX_MISSED_ROUNDS * round
                    : onDisk.firstKey() < firstInMemory;
            if (taken >= end || !(hasTurn || line.isDue())) {
                return false;
            }
            add(lane, line, laneShare, ANYWHERE);
            return true;
        });
    }

    /** Adds a lane's oldest messages up to a position, until {@link #taken} reaches {@code end}. */
    private void addOldest(Lane lane, int end, double laneShare, long last) {
        IdHeap byAge = lane.byAge(false);
        byAge.visit(id -> {
            if (taken >= end || byAge.firstKey() > last) {
                return false;
            }
            add(lane, target.line(id), laneShare, last);
            return true;
        });
    }

    private void add(Lane lane, RankedLine line, double laneShare, long last) {
        double part = laneShare * line.ready() / lane.ready();
        taken += target.add(line.id(), (int) Math.min(share, Math.ceil(part)), last);
    }

    private static int partByTurn(int messages) {
        return Math.max(1, messages / BY_TURN_DIVISOR);
    }
}

package io.jumpmq.cluster.router;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.InapplicableException;
import io.jumpmq.broker.catalog.log.CatalogDifference;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.cluster.link.Wire;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the entries of the cluster's log to a router's catalog, in order, whether they arrive by gossip or over the
 * uplink.
 */
final class CatalogFollower {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.cluster");

    /**
     * How much of the log the catalog has applied.
     *
     * @param index the last applied index; 0 while the catalog needs a snapshot
     * @param isChangingRoutes whether an entry or a snapshot that changes a route is partly applied
     */
    record Progress(long index, boolean isChangingRoutes) {}

    private final CatalogLog.Machine machine;
    private final Consumer<LogEntry> applied;
    private UnaryOperator<Change> translation = UnaryOperator.identity();
    private volatile Progress progress = new Progress(0, false);

    /**
     * Creates a follower that needs a snapshot first.
     *
     * @param applied receives each entry; a snapshot is an entry whose previous index is 0
     */
    CatalogFollower(CatalogLog.Machine machine, Consumer<LogEntry> applied) {
        this.machine = machine;
        this.applied = applied;
    }

    /** How much of the log is applied. Any thread may call it. */
    Progress progress() {
        return progress;
    }

    long index() {
        return progress.index;
    }

    /** Sets a function that rewrites each change before it is applied: see {@link ConnectionLease#toRouter}. */
    void translateBy(UnaryOperator<Change> newTranslation) {
        translation = newTranslation;
    }

    /** Reads and applies what {@link CatalogFeed#writeSince} has written. */
    void read(ByteBuf in) {
        if (!in.readBoolean()) {
            Wire.readList(in, LogEntry::read).forEach(this::offer);
            return;
        }
        LogEntry snapshot = LogEntry.read(in);
        if (snapshot.index() > index()) {
            apply(snapshot, CatalogDifference.between(machine.catalog(), translated(snapshot)));
        }
    }

    /** Applies an entry if it directly follows the last applied one; otherwise ignores it. */
    void offer(LogEntry entry) {
        if (entry.previous() == index()) {
            apply(entry, translated(entry));
        }
    }

    private List<Change> translated(LogEntry entry) {
        return entry.changes().stream().map(translation).toList();
    }

    private void apply(LogEntry entry, List<Change> changes) {
        progress = new Progress(index(), RouteChanges.areIn(changes));
        try {
            machine.apply(changes);
        } catch (InapplicableException e) {
            LOG.error(
                    "Cannot apply log entry {} to this router's catalog; loading a snapshot. Please report this.",
                    entry.index(),
                    e);
            progress = new Progress(0, true);
            return;
        }
        progress = new Progress(entry.index(), false);
        applied.accept(entry);
    }
}

package io.jumpmq.simulation;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.log.CatalogLog;
import io.jumpmq.broker.catalog.log.VolatileCatalogLog;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.TestIds;
import io.jumpmq.broker.runtime.MessageStore;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** What a node keeps its catalog and its messages in. */
public interface NodeStorage {
    /** The node's incarnation that begins. */
    Incarnation incarnation();

    CatalogLog catalogLog();

    /** The same for a catalog on this loop. */
    default CatalogLog catalogLog(Loop catalogLoop) {
        return catalogLog();
    }

    /** Whether this node alone decides: then its start waits until what earlier lives left is gone. */
    default boolean isAlone() {
        return true;
    }

    MessageStore messages();

    /** The catalog as it was recorded. */
    List<Change> recovered();

    long highestQueue();

    /** Begins to write. */
    void begin(List<Change> catalog) throws IOException;

    /** What its threads do. */
    List<Simulation.Work> workers();

    /** Whether it has failed, and does nothing more. */
    boolean isBroken();

    /** Whether a disk fails, so that it may never come to rest. */
    boolean isFailing();

    /** What no failure of a disk explains. */
    List<Throwable> defects();

    /** Writes what was handed over, and notes that it stopped in order. */
    void stop(Map<Long, Long> seen) throws IOException;

    /** Keeps nothing. */
    record Volatile(Incarnation incarnation, CatalogLog catalogLog) implements NodeStorage {
        public Volatile() {
            this(TestIds.NODE, new VolatileCatalogLog());
        }

        @Override
        public MessageStore messages() {
            return MessageStore.VOLATILE;
        }

        @Override
        public List<Change> recovered() {
            return List.of();
        }

        @Override
        public long highestQueue() {
            return 0;
        }

        @Override
        public void begin(List<Change> catalog) {}

        @Override
        public List<Simulation.Work> workers() {
            return List.of();
        }

        @Override
        public boolean isBroken() {
            return false;
        }

        @Override
        public boolean isFailing() {
            return false;
        }

        @Override
        public List<Throwable> defects() {
            return List.of();
        }

        @Override
        public void stop(Map<Long, Long> seen) {}
    }
}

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

/** The storage of a simulated node's catalog and messages. */
public interface NodeStorage {
    /** The incarnation that starts on this storage. */
    Incarnation incarnation();

    CatalogLog catalogLog();

    /** The log through which catalog changes are committed, for a catalog that runs on this loop. */
    default CatalogLog catalogLog(Loop catalogLoop) {
        return catalogLog();
    }

    /**
     * Whether the node is standalone. Its start then waits until the transient objects of earlier incarnations are
     * deleted.
     */
    default boolean isAlone() {
        return true;
    }

    MessageStore messages();

    /** The stored changes of the catalog. */
    List<Change> recovered();

    long highestQueue();

    /**
     * Ends recovery, and lets the storage write from now on.
     *
     * @param catalog the catalog's contents at this start
     */
    void begin(List<Change> catalog) throws IOException;

    /** The background work of the storage's threads. */
    List<Simulation.Work> workers();

    /** Whether the storage has failed and stopped. */
    boolean isBroken();

    /** Whether a disk keeps failing, so that the storage may never become idle. */
    boolean isFailing();

    /** The errors that no disk failure explains. */
    List<Throwable> defects();

    /**
     * Writes all pending data, and records an orderly stop.
     *
     * @param seen for each queue, the position up to which its messages may have been delivered
     */
    void stop(Map<Long, Long> seen) throws IOException;

    /** A storage that keeps nothing. It may start with a copy of another broker's catalog. */
    record Volatile(Incarnation incarnation, CatalogLog catalogLog, List<Change> recovered) implements NodeStorage {
        public Volatile(Incarnation incarnation, CatalogLog catalogLog) {
            this(incarnation, catalogLog, List.of());
        }

        public Volatile() {
            this(TestIds.NODE, new VolatileCatalogLog());
        }

        @Override
        public MessageStore messages() {
            return MessageStore.VOLATILE;
        }

        @Override
        public boolean isAlone() {
            return recovered.isEmpty();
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

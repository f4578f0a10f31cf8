package io.jumpmq.store;

import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.queue.stored.Priorities;
import io.jumpmq.broker.queue.stored.Progress;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.store.messages.MessageSegments;
import io.jumpmq.store.messages.MessageSegmentsTest;
import io.jumpmq.store.messages.SegmentRecovery;
import io.jumpmq.store.messages.SlotReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The messages that the store's own recovery finds on a copy of a disk. Damaged records are left out. */
public final class FlushedMessages {
    /** Shared, because each reader allocates megabytes. */
    private static final SlotReader READER = new SlotReader(List.of(BasicFormat.INSTANCE));

    private final MessageSegments log;
    private final Map<Long, List<Stored>> queues = new HashMap<>();

    public FlushedMessages(SimulatedDisk disk) {
        try {
            log = SegmentRecovery.read(
                            disk, MessageSegmentsTest.supply(disk), SimulatedStore.SEGMENT, (file, offset, what) -> {})
                    .log();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The messages of one replica, by position. */
    public List<Stored> of(long storeId) {
        return queues.computeIfAbsent(storeId, this::read);
    }

    /** The assignment table of one replica; null if it has none. */
    public byte[] table(long storeId) {
        return log.index().recovered(storeId, false).table();
    }

    /** How far one replica has caught up with its leader; null if it has not recorded that. */
    public Progress progress(long storeId) {
        return log.index().progress().all().get(storeId);
    }

    private List<Stored> read(long storeId) {
        synchronized (READER) {
            return READER.read(log.find(storeId, 0, Priorities.ALL, Integer.MAX_VALUE, Integer.MAX_VALUE))
                    .messages();
        }
    }
}

package io.jumpmq.store.writer;

import io.jumpmq.store.catalog.CatalogJournal;
import io.jumpmq.store.disk.DirectoryGuard;
import io.jumpmq.store.disk.StoreFailure;
import io.jumpmq.store.messages.MessageSegments;
import io.jumpmq.store.messages.SegmentFiles;
import java.util.function.LongSupplier;

/**
 * The objects that the store's threads share.
 *
 * @param journal the catalog's journal, which is flushed before the messages of its queues
 */
public record WriterContext(
        MessageSegments segments,
        SegmentFiles files,
        CatalogJournal journal,
        ReadThreads reading,
        DirectoryGuard guard,
        StoreFailure failure,
        LongSupplier nanoTime,
        Parking parking) {}

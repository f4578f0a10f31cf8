package io.jumpmq.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.stored.LogListener.Stored;
import io.jumpmq.broker.runtime.Backup;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.store.format.DamagedException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Backups of a store that keeps writing and compacting. */
class BackupTest {
    private final SteppedReplica node = new SteppedReplica();
    private final SimulatedDisk catalog = new SimulatedDisk();
    private final SimulatedDisk messages = new SimulatedDisk();
    private final StoreDisks copy = new StoreDisks(catalog, messages, new SimulatedDisk());
    private long next;

    BackupTest() throws IOException {}

    /** Publishes and deletes messages. Every 25th message stays, so that compaction has to copy it. */
    private void work(int count) {
        for (int i = 0; i < count; i++) {
            long position = next++;
            byte[] body = (position + " ".repeat(4000)).getBytes(UTF_8);
            Message message = new Message("", new byte[0], BasicFormat.INSTANCE.header(new byte[2]), body);
            node.call(log -> {
                log.put(new Stored(position, message, Long.MAX_VALUE, 0, null));
                if (position > 10 && position % 25 != 0) {
                    log.delete(position - 10);
                }
            });
            node.step();
        }
    }

    @Test
    void aBackupIsAConsistentSnapshotEvenIfItsSegmentsAreDeletedDuringTheCopy() throws IOException {
        work(200);
        Map<Long, String> expected = node.contents();
        Backup backup = node.store.messages().backup();
        BackupWriter.copy(backup, copy, copied -> work(40));
        backup.close();

        assertThat(backup.files().get(0).name().substring("messages/".length())).isNotIn(node.disk.list());
        assertThat(new SteppedReplica(catalog.flushed(), messages.flushed()).contents())
                .isEqualTo(expected);
    }

    @Test
    void aStoreRefusesToStartFromAnInterruptedCopy() throws IOException {
        work(40);
        Backup backup = node.store.messages().backup();
        for (int files = 1; files < backup.files().size(); files++) {
            StoreDisks partial = new StoreDisks(new SimulatedDisk(), new SimulatedDisk(), new SimulatedDisk());
            BackupWriter.copy(listing(backup, backup.files().subList(0, files)), partial, copied -> {});
            assertThatThrownBy(() ->
                            new SteppedReplica((SimulatedDisk) partial.catalog(), (SimulatedDisk) partial.messages()))
                    .as("%d files", files)
                    .isInstanceOf(DamagedException.class);
        }
    }

    @Test
    void aFileOutsideTheDirectoryIsRefused() throws IOException {
        Backup backup = listing(node.store.messages().backup(), List.of(new Backup.File("messages/../../x", 1)));
        assertThatThrownBy(() -> BackupWriter.copy(backup, copy, copied -> {}))
                .hasMessageContaining("no data directory has");
    }

    private static Backup listing(Backup backup, List<Backup.File> files) {
        return new Backup() {
            @Override
            public List<File> files() {
                return files;
            }

            @Override
            public byte[] read(int file, long offset) throws IOException {
                return backup.read(file, offset);
            }

            @Override
            public void close() {}
        };
    }
}

package io.jumpmq.store.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.store.StoreDisks;
import io.jumpmq.store.messages.Chores;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that new directories, names and contents are made durable. Java Flight Recorder shows each fsync with its path. */
class DirectoriesTest {
    @TempDir
    Path folder;

    private List<Path> flushedBy(Chores.Chore action) throws IOException {
        Path events = folder.resolve("events.jfr");
        try (Recording recording = new Recording()) {
            recording.enable("jdk.FileForce").withoutThreshold();
            recording.start();
            action.run();
            recording.dump(events);
        }
        return RecordingFile.readAllEvents(events).stream()
                .sorted(Comparator.comparing(RecordedEvent::getStartTime))
                .filter(event -> Thread.currentThread()
                        .getName()
                        .equals(event.getThread().getJavaName()))
                .map(event -> Path.of(event.getString("path")))
                .toList();
    }

    @Test
    void everyDirectoryThatGainsAnEntryIsFlushed() throws IOException {
        Path top = folder.toRealPath();
        Path data = top.resolve("lib/data");
        assertThat(flushedBy(() -> StoreLock.take(data, "").close())).contains(top, top.resolve("lib"));
        assertThat(flushedBy(() -> StoreDisks.of(data))).contains(data);

        Disk consensus = StoreDisks.of(data).consensus();
        assertThat(flushedBy(() -> consensus.replace("manifest", ByteBuffer.allocate(1))))
                .contains(data, data.resolve("consensus"));
        assertThat(flushedBy(() -> StoreLock.take(data, "").close()))
                .as("a directory that was there may be just as new")
                .contains(top.resolve("lib"));
    }

    @Test
    void aFileIsFlushedBeforeItGetsItsNameAndItsDirectoryAfterwards() throws IOException {
        Path data = Files.createDirectory(folder.toRealPath().resolve("data"));
        Path unfinished = data.resolve("log.tmp");
        Disk disk = new FileDisk(data);

        assertThat(flushedBy(() -> {
                    try (Disk.File file = disk.create("log", 3 << 20, ByteBuffer.allocate(1))) {
                        file.flush();
                    }
                    disk.recycle("log", "next");
                }))
                .as("two full MiB of zeros, the file, its name, the explicit flush, and the new name")
                .containsExactly(unfinished, unfinished, unfinished, data, data.resolve("log"), data);
    }
}

package io.jumpmq.store.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.store.StoreDisks;
import io.jumpmq.store.messages.SegmentFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that new directories are made durable. Java Flight Recorder shows each fsync with its path. */
class DirectoriesTest {
    @TempDir
    Path folder;

    private List<Path> flushedBy(SegmentFiles.Chore action) throws IOException {
        Path events = folder.resolve("events.jfr");
        try (Recording recording = new Recording()) {
            recording.enable("jdk.FileForce").withoutThreshold();
            recording.start();
            action.run();
            recording.dump(events);
        }
        return RecordingFile.readAllEvents(events).stream()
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
}

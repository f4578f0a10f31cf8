package io.jumpmq.store.messages;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.store.disk.Disk;
import io.jumpmq.store.disk.FileDisk;
import io.jumpmq.store.disk.StoreFailure;
import io.jumpmq.store.format.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the store reuses the file of a discarded segment for its next segment. */
class SegmentReuseTest {
    private static final int SIZE = 4_096;
    private static final String FIRST = Segment.name(1);

    @TempDir
    Path directory;

    private final ExecutorService chores = Executors.newSingleThreadExecutor();
    private Disk disk;
    private SegmentFiles files;
    private long now = 1;
    private byte[] content;

    /** Fills a first segment of twice the usual size, and then discards it, so that its file can be reused. */
    @BeforeEach
    void discardTheFirstSegment() throws IOException {
        disk = new FileDisk(directory);
        files = new SegmentFiles(disk, SIZE, chores, new StoreFailure(cause -> {}), () -> now);
        content = new byte[2 * SIZE];
        Arrays.fill(content, (byte) 7);
        try (Disk.File first = files.take(1, content.length)) {
            first.write(ByteBuffer.wrap(content), 0);
        }
        files.giveBack(FIRST, content.length);
    }

    @AfterEach
    void close() {
        files.close();
    }

    private void check(boolean needsRoom) throws Exception {
        files.check(1_000, needsRoom, 0);
        chores.submit(() -> {}).get();
    }

    @Test
    void theNextSegmentReusesTheFileAndOverwritesOnlyItsHeader() throws IOException {
        Path link = Files.createLink(directory.resolve("link"), directory.resolve(FIRST));

        files.take(2, SIZE).close();

        Path second = directory.resolve(Segment.name(2));
        assertThat(Files.isSameFile(link, second)).isTrue();
        assertThat(second)
                .hasBinaryContent(ByteBuffer.wrap(Arrays.copyOf(content, SIZE))
                        .put(Segment.head(2))
                        .array());
        assertThat(directory.resolve(FIRST)).doesNotExist();
    }

    @Test
    void aStartDeletesAFileThatWasRecycledButNotYetCreated() throws IOException {
        disk.recycle(FIRST, Segment.name(7));

        new FileDisk(directory).deleteUnfinished();

        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void aFileThatABackupHasOpenKeepsItsContent() throws IOException {
        try (Disk.File backup = disk.open(FIRST)) {
            files.take(2, SIZE).close();

            ByteBuffer read = ByteBuffer.allocate(content.length);
            backup.read(read, 0);
            assertThat(read.array()).isEqualTo(content);
        }
        assertThat(disk.list()).containsExactly(Segment.name(2));
    }

    @Test
    void aSlowlyGrowingLogDeletesTheDiscardedFile() throws Exception {
        now += SECONDS.toNanos(9);
        check(false);
        assertThat(disk.list()).containsExactly(FIRST);

        now += SECONDS.toNanos(2);
        check(false);
        assertThat(disk.list()).isEmpty();
    }

    @Test
    void duringTheAlarmTheDiscardedFileIsKeptOnlyWhileCompactionNeedsFiles() throws Exception {
        check(true);
        assertThat(disk.list()).containsExactly(FIRST);

        now += SECONDS.toNanos(3);
        check(true);
        assertThat(disk.list()).isEmpty();
    }

    @Test
    void onlyTheNewestDiscardedFileIsKeptAndAStopDeletesIt() throws IOException {
        disk.create(Segment.name(2), SIZE, Segment.head(2)).close();
        files.giveBack(Segment.name(2), SIZE);
        assertThat(disk.list()).containsExactly(Segment.name(2));

        files.close();
        assertThat(disk.list()).isEmpty();
        assertThat(chores.isShutdown()).isTrue();
    }
}

package io.jumpmq.store.disk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real files, and the errors of operations on them. */
class FileDiskTest {
    @TempDir
    Path directory;

    private Disk disk;

    @BeforeEach
    void open() throws IOException {
        disk = new FileDisk(directory);
    }

    @Test
    void aNewFileHasItsHeadAndThenZerosUpToItsSize() throws IOException {
        int size = 2 * Disk.ZERO_BYTES + 3;
        disk.create("log", size, UTF_8.encode("head")).close();

        assertThat(Files.readAllBytes(directory.resolve("log"))).isEqualTo(Arrays.copyOf("head".getBytes(UTF_8), size));
    }

    @Test
    void aFileIsWrittenReadAndTruncatedAtOffsets() throws IOException {
        try (Disk.File file = disk.create("log", 4, UTF_8.encode("head"))) {
            file.write(UTF_8.encode("XYZ"), 3);
            ByteBuffer read = ByteBuffer.allocate(3);
            file.read(read, 2);
            assertThat(read.array()).asString(UTF_8).isEqualTo("aXY");

            file.truncate(5);
            assertThat(file.size()).isEqualTo(5);
            assertThat(file.name()).isEqualTo("log");
            assertThatThrownBy(() -> file.read(read.clear(), 3))
                    .isInstanceOf(EOFException.class)
                    .hasMessageEndingWith("log ends unexpectedly at offset 5");
        }
    }

    @Test
    void aShortWriteContinuesAfterItsLastByte() throws IOException {
        Path log = Files.writeString(directory.resolve("log"), "................");
        try (FileChannel channel = new PartialChannel(FileChannel.open(log, StandardOpenOption.WRITE), 3)) {
            FileDisk.writeFully(channel, UTF_8.encode("--0123456789").position(2), 4);
        }

        assertThat(log).hasContent("....0123456789..");
    }

    @Test
    void aShortReadContinuesAfterItsLastByte() throws IOException {
        Path log = Files.writeString(directory.resolve("log"), "....0123456789..");
        ByteBuffer read = UTF_8.encode("------------").position(2);
        try (FileChannel channel = new PartialChannel(FileChannel.open(log), 3)) {
            FileDisk.readFully(channel, log, read, 4);
        }

        assertThat(UTF_8.decode(read.flip()).toString()).isEqualTo("--0123456789");
    }

    @Test
    void theLeftoverOfAnInterruptedReplacementIsNotListedAndLeavesNoTrace() throws IOException {
        Files.writeString(directory.resolve("manifest.tmp"), "a long leftover");
        assertThat(disk.list()).isEmpty();

        disk.replace("manifest", UTF_8.encode("new"));
        assertThat(directory.resolve("manifest")).hasContent("new");
        assertThat(disk.list()).containsExactly("manifest");
    }

    @Test
    void aReplacementThatCannotBeWrittenChangesNothing() throws IOException {
        disk.replace("manifest", UTF_8.encode("old"));
        Path obstacle = Files.createDirectory(directory.resolve("manifest.tmp"));
        Files.createFile(obstacle.resolve("content"));

        assertThatThrownBy(() -> disk.replace("manifest", UTF_8.encode("new")))
                .isInstanceOf(NotWrittenException.class)
                .hasMessageStartingWith(directory.resolve("manifest") + " cannot be written: ")
                .satisfies(e ->
                        assertThat(e.getSuppressed()).as("the failed cleanup").hasSize(1));
        assertThat(directory.resolve("manifest")).hasContent("old");
    }

    @Test
    void anOpenFileKeepsItsContentWhenItIsReplacedDeletedOrRecycled() throws IOException {
        try (Disk.File replaced = disk.create("replaced", 1, UTF_8.encode("1"));
                Disk.File deleted = disk.create("deleted", 1, UTF_8.encode("1"));
                Disk.File recycled = disk.create("recycled", 1, UTF_8.encode("1"))) {
            disk.replace("replaced", UTF_8.encode("2"));
            disk.delete("deleted");
            assertThat(disk.recycle("recycled", "next")).isFalse();
            disk.create("next", 1, UTF_8.encode("2")).close();

            assertThat(disk.list()).containsExactlyInAnyOrder("replaced", "next");
            for (Disk.File file : List.of(replaced, deleted, recycled)) {
                ByteBuffer read = ByteBuffer.allocate(1);
                file.read(read, 0);
                assertThat(read.array()).asString(UTF_8).isEqualTo("1");
            }
        }
    }

    @Test
    void aClosedFileIsReusedEvenWhileOtherFilesAreOpen() throws IOException {
        disk.create("old", 1, UTF_8.encode("1")).close();
        Path link = Files.createLink(directory.resolve("link"), directory.resolve("old"));
        try (Disk.File other = disk.open("link")) {
            assertThat(disk.recycle("old", "next")).isTrue();
            disk.create("next", 2, UTF_8.encode("2")).close();

            assertThat(other.size()).isEqualTo(2);
            assertThat(Files.isSameFile(link, directory.resolve("next"))).isTrue();
        }
    }

    @Test
    void theWrappersOfADiskTellWhetherAFileIsReused() throws IOException {
        Disk wrapped = new DiskStalls().watch(new FailStopDisk(disk));
        wrapped.create("old", 1, UTF_8.encode("1")).close();

        assertThat(wrapped.recycle("old", "next")).isTrue();
        assertThat(wrapped.recycle("missing", "other")).isFalse();
    }

    @Test
    void deletingTheUnfinishedFilesSparesTheOthers() throws IOException {
        Files.writeString(directory.resolve("log.tmp"), "unfinished");
        disk.replace("manifest", UTF_8.encode("whole"));

        new DiskStalls().watch(disk).deleteUnfinished();

        assertThat(directory.toFile().list()).containsExactly("manifest");
    }

    @Test
    void aDirectoryInAFilesPlaceIsMovedAsideWithoutOverwritingAnything() throws IOException {
        Files.writeString(directory.resolve("log.damaged"), "first");
        Files.writeString(directory.resolve("log.damaged.2"), "second");
        Files.createDirectory(directory.resolve("log"));

        disk.replace("log", UTF_8.encode("new"));

        assertThat(directory.resolve("log.damaged.3")).isDirectory();
        assertThat(disk.list()).containsExactlyInAnyOrder("log", "log.damaged", "log.damaged.2");
    }

    @Test
    void aDirectoryThatIsMadeWhenNeededAppearsWithItsFirstFile() throws IOException {
        Path later = directory.resolve("later");
        Disk lazy = FileDisk.madeWhenNeeded(later);
        assertThat(lazy.list()).isEmpty();
        assertThat(later).doesNotExist();

        lazy.replace("first", UTF_8.encode("1"));
        assertThat(FileDisk.madeWhenNeeded(later).list()).containsExactly("first");
    }

    @Test
    void aDeletedDirectoryIsNeitherMadeAgainNorMistakenForAFullOne() throws IOException {
        Path lost = directory.resolve("lost");
        Disk gone = new FileDisk(lost);
        assertThat(gone.usableBytes()).isPositive();
        Files.delete(lost);

        assertThatThrownBy(gone::usableBytes).hasMessageStartingWith("cannot read the free disk space of " + lost);
        assertThatThrownBy(gone::list).hasMessage(lost + " cannot be listed: no such file or directory");
        assertThatThrownBy(() -> gone.replace("log", UTF_8.encode("1"))).isInstanceOf(IOException.class);
        assertThat(lost).doesNotExist();
    }

    @Test
    void eachErrorNamesTheFileAndTheOperation() throws IOException {
        Path log = directory.resolve("log");
        Disk.File closed = disk.create("log", 1, UTF_8.encode("1"));
        closed.close();
        Path full = Files.createDirectories(directory.resolve("full/content")).getParent();

        assertThatThrownBy(() -> closed.write(UTF_8.encode("2"), 0)).hasMessageStartingWith(log + " cannot be written");
        assertThatThrownBy(() -> closed.read(ByteBuffer.allocate(1), 0))
                .hasMessageStartingWith(log + " cannot be read");
        assertThatThrownBy(closed::flush).hasMessageStartingWith(log + " cannot be flushed");
        assertThatThrownBy(() -> closed.truncate(0)).hasMessageStartingWith(log + " cannot be truncated");
        assertThatThrownBy(() -> disk.delete("full")).hasMessageStartingWith(full + " cannot be deleted");
        assertThatThrownBy(() -> disk.open("none")).hasMessageEndingWith("cannot be opened: no such file or directory");
        assertThatThrownBy(() -> new FileDisk(log)).hasMessage(log + " cannot be created: not a directory");
    }

    @Test
    void aFailedFlushOfTheDirectoryIsNotHiddenInAnotherError() {
        IOException flush = new FlushFailedException("cannot be flushed", new IOException());

        assertThat(FileFailure.of(directory, "replaced", flush)).isSameAs(flush);
    }
}

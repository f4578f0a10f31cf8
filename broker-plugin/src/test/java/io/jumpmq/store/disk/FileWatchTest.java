package io.jumpmq.store.disk;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileWatchTest {
    private Path directory;
    private Path file;
    private Path other;
    private long nanos;

    @BeforeEach
    void createFiles(@TempDir Path root) throws IOException {
        directory = Files.createDirectory(root.resolve("messages"));
        file = Files.createFile(directory.resolve("segment"));
        other = Files.createFile(root.resolve("other"));
    }

    /** A watch that has seen the same directory for longer than any timestamp's resolution. */
    private FileWatch verified(Supplier<@Nullable Object> directoryVersion) throws IOException {
        FileWatch watch = new FileWatch(file, directoryVersion, () -> nanos);
        watch.check();
        nanos += FileWatch.TIMESTAMP_RESOLUTION_NANOS + 1;
        watch.check();
        return watch;
    }

    @Test
    void findsAReplacedFileAlthoughTheDirectoryGetsItsModificationTimeBack() throws IOException {
        FileTime modified = Files.getLastModifiedTime(directory);
        Awaitility.await("the next timestamp")
                .until(() ->
                        Files.getLastModifiedTime(Files.writeString(other, "x")).compareTo(modified) > 0);
        FileWatch watch = verified(() -> FileWatch.version(directory));
        Files.move(other, file, StandardCopyOption.REPLACE_EXISTING);
        Files.setLastModifiedTime(directory, modified);
        assertThatThrownBy(watch::check).hasMessageContaining("was replaced");
        assertThatThrownBy(watch::check).hasMessageContaining("was replaced");
    }

    @Test
    void findsAMovedDirectory() throws IOException {
        FileWatch watch = verified(() -> FileWatch.version(directory));
        Files.move(directory, directory.resolveSibling("moved"));
        assertThatThrownBy(watch::check).hasMessageContaining("its directory was moved");
    }

    @Test
    void findsADeletionWithinTheResolutionOfTimestamps() throws IOException {
        FileWatch watch = new FileWatch(file, () -> "unchanged", () -> nanos);
        watch.check();
        nanos += FileWatch.TIMESTAMP_RESOLUTION_NANOS;
        watch.check();
        Files.delete(file);
        nanos++;
        assertThatThrownBy(watch::check).hasMessageContaining("it was deleted");
    }

    @Test
    void skipsTheFileOnlyIfItsDirectoryIsKnownToBeUnchanged() throws IOException {
        FileWatch unchanged = verified(() -> "unchanged");
        FileWatch unknown = verified(() -> null);
        Files.delete(file);
        assertThatCode(unchanged::check).doesNotThrowAnyException();
        assertThatThrownBy(unknown::check).hasMessageContaining("it was deleted");
    }
}

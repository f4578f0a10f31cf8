package io.jumpmq.store.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoreLockTest {
    @Test
    void aNewDirectoryIsNotWorldReadable(@TempDir Path folder) throws IOException {
        Path directory = folder.resolve("data");
        StoreLock.take(directory, "choose another").close();
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(directory)))
                .endsWith("---");
    }

    @Test
    void anExistingDirectoryKeepsItsPermissions(@TempDir Path folder) throws IOException {
        Path directory = Files.createDirectory(folder.resolve("data"));
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
        StoreLock.take(directory, "choose another").close();
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(directory)))
                .isEqualTo("rwxr-xr-x");
    }

    @Test
    void aDirectoryHasOneUserAtATime(@TempDir Path directory) throws IOException {
        StoreLock lock = StoreLock.take(directory, "choose another");
        assertThatThrownBy(() -> StoreLock.take(directory, "choose another"))
                .hasMessage("another JumpMQ uses the directory %s: stop it, or choose another", directory);

        lock.close();
        StoreLock.take(directory, "choose another").close();
    }

    @Test
    void theCheckFailsOnceTheLockFileIsDeletedOrReplaced(@TempDir Path directory) throws IOException {
        try (StoreLock lock = StoreLock.take(directory, "choose another")) {
            lock.check();

            Files.delete(directory.resolve("lock"));
            assertThatThrownBy(lock::check).hasMessageContaining("it was deleted");

            Files.createFile(directory.resolve("lock"));
            assertThatThrownBy(lock::check).hasMessageContaining("was replaced");
        }
    }
}

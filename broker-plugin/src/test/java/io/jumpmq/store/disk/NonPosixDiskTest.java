package io.jumpmq.store.disk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Like Windows, the JDK's zip file system has no POSIX permissions and cannot open a directory. */
class NonPosixDiskTest {
    @Test
    void filesAreCreatedReplacedAndRecycled(@TempDir Path folder) throws IOException {
        try (FileSystem zip = FileSystems.newFileSystem(folder.resolve("disk.zip"), Map.of("create", true))) {
            Disk disk = new FileDisk(zip.getPath("/lib/data"));
            Disk.File replaced = disk.create("first", 3, UTF_8.encode("old"));

            disk.replace("first", UTF_8.encode("new"));
            assertThatThrownBy(replaced::size).isInstanceOf(ClosedChannelException.class);
            assertThat(disk.read("first")).isEqualTo(UTF_8.encode("new"));

            disk.recycle("first", "second");
            disk.create("second", 3, UTF_8.encode("two")).close();
            assertThat(disk.list()).containsExactly("second");
        }
    }
}

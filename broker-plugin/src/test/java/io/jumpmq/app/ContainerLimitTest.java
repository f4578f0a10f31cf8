package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ContainerLimitTest {
    private static final long GIB = 1L << 30;

    @TempDir
    Path root;

    private void write(String file, Object content) throws IOException {
        Files.createDirectories(root.resolve(file).getParent());
        Files.writeString(root.resolve(file), content + "\n");
    }

    @Test
    void aCgroupLimitThatJavaDidNotDetectGetsAWarningWithASuitableHeapSize() throws IOException {
        write("sys/fs/cgroup/memory.max", GIB);
        assertThat(ContainerLimit.warning(root, 64 * GIB, 32 * GIB).orElseThrow())
                .contains("limit of 1024 MiB", "heap of 32768 MiB", "-Xmx512m");
    }

    @Test
    void theLowestLimitOfTheProcessCgroupAndItsAncestorsApplies() throws IOException {
        write("proc/self/cgroup", "1:name=systemd:/other\n0::/system.slice/jumpmq.service");
        write("sys/fs/cgroup/system.slice/memory.max", 2 * GIB);
        write("sys/fs/cgroup/system.slice/jumpmq.service/memory.max", 4 * GIB);
        assertThat(ContainerLimit.warning(root, 64 * GIB, 32 * GIB).orElseThrow())
                .contains("limit of 2048 MiB");
    }

    @Test
    void thereIsNoWarningWithoutALimitOrWhenJavaSeesItOrTheHeapFits() throws IOException {
        assertThat(ContainerLimit.warning(root, 64 * GIB, 32 * GIB)).isEmpty();
        write("sys/fs/cgroup/memory.max", "max");
        assertThat(ContainerLimit.warning(root, 64 * GIB, 32 * GIB)).isEmpty();
        write("sys/fs/cgroup/memory.max", GIB);
        assertThat(ContainerLimit.warning(root, GIB, GIB * 3 / 4)).isEmpty();
        assertThat(ContainerLimit.warning(root, 64 * GIB, GIB / 2)).isEmpty();
    }
}

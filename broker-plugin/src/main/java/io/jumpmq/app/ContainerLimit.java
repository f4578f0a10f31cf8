package io.jumpmq.app;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns if Java has not detected the memory limit of the process's cgroup (version 2). Some JDKs miss it on Linux 6.12
 * and later (JDK-8346874). The heap and the watermark are then sized by the host's memory, and the kernel kills the
 * node before any alarm blocks its publishers.
 */
final class ContainerLimit {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");

    /** How {@code /proc/self/cgroup} begins the line of the version 2 hierarchy. */
    private static final String UNIFIED = "0::/";

    private static final long NONE = Long.MAX_VALUE;

    private ContainerLimit() {}

    /** Logs a warning if Java has missed the limit and the heap is too large for it. */
    static void warnIfMissed() {
        long seenBytes =
                ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize();
        warning(Path.of("/"), seenBytes, Runtime.getRuntime().maxMemory()).ifPresent(LOG::warn);
    }

    /**
     * The warning, if one is needed.
     *
     * @param root the directory that contains {@code proc} and {@code sys}
     * @param seenBytes the memory that Java assumes
     */
    static Optional<String> warning(Path root, long seenBytes, long heapBytes) {
        long limit = limitBytes(root);
        if (seenBytes <= limit || heapBytes <= limit / 2) {
            return Optional.empty();
        }
        return Optional.of("Java has not detected the container's memory limit of " + (limit >> 20)
                + " MiB (cgroup memory.max) and allows a heap of " + (heapBytes >> 20)
                + " MiB, so the kernel may kill this node before the memory alarm blocks publishers. Set"
                + " JUMPMQ_JAVA_OPTS=-Xmx" + (limit >> 21) + "m, or update the JDK (JDK-8346874).");
    }

    /**
     * The lowest limit from the process's cgroup up to the root, which in a container is the container's own cgroup.
     */
    private static long limitBytes(Path root) {
        Path top = root.resolve("sys/fs/cgroup");
        long limit = limitOf(top);
        Path own = top.resolve(ownGroup(root)).normalize();
        for (Path group = own; group != null && group.startsWith(top); group = group.getParent()) {
            limit = Math.min(limit, limitOf(group));
        }
        return limit;
    }

    private static String ownGroup(Path root) {
        try {
            return Files.readAllLines(root.resolve("proc/self/cgroup")).stream()
                    .filter(line -> line.startsWith(UNIFIED))
                    .map(line -> line.substring(UNIFIED.length()))
                    .findFirst()
                    .orElse("");
        } catch (IOException e) {
            return ""; // Not on Linux.
        }
    }

    private static long limitOf(Path group) {
        try {
            return Long.parseLong(Files.readString(group.resolve("memory.max")).strip());
        } catch (IOException | NumberFormatException e) {
            return NONE; // No such file, or the word "max".
        }
    }
}

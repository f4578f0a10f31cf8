package io.jumpmq.management.stats;

import com.sun.management.UnixOperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * This process's resource use, as the operating system reports it.
 *
 * @param residentBytes the resident memory, or the size of the Java heap if the system does not report it
 * @param openFiles the open file descriptors, or -1 if that is unknown
 * @param maxFiles the limit on file descriptors, or -1 if that is unknown
 */
public record ProcessStats(long residentBytes, long openFiles, long maxFiles) {
    private static final Path STATM = Path.of("/proc/self/statm");
    private static final long PAGE_BYTES = 4096;

    public static ProcessStats now() {
        return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
                ? new ProcessStats(resident(), unix.getOpenFileDescriptorCount(), unix.getMaxFileDescriptorCount())
                : new ProcessStats(resident(), -1, -1);
    }

    private static long resident() {
        try {
            return Long.parseLong(Files.readString(STATM).split(" ", -1)[1]) * PAGE_BYTES;
        } catch (IOException | NumberFormatException e) {
            return Runtime.getRuntime().totalMemory();
        }
    }
}

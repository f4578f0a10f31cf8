package io.jumpmq.testing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Records the CPU time of each test class and of its methods, for the report at the end of a build. Unlike the elapsed
 * time, it hardly depends on what else the machine runs. A JVM runs one class at a time, so a class is charged with all
 * threads of the JVM and with its child processes.
 *
 * <p>Each class gets a file in the directory that the property {@code cpu.times} names. A line holds milliseconds, a tab
 * and a name. The first line is the class's, and the others are its methods'.
 */
public final class CpuTimes implements BeforeAllCallback, AfterAllCallback, BeforeEachCallback, AfterEachCallback {
    private static final Path LINUX_STATUS = Path.of("/proc/self/stat");
    private static final int MILLIS_PER_TICK = 10;

    private final Map<String, Long> millisByMethod = new TreeMap<>();
    private long millisBeforeClass;
    private long millisBeforeMethod;

    @Override
    public void beforeAll(ExtensionContext context) throws IOException {
        if (isOutermost(context)) {
            millisByMethod.clear();
            millisBeforeClass = usedMillis();
        }
    }

    @Override
    public void beforeEach(ExtensionContext context) throws IOException {
        millisBeforeMethod = usedMillis();
    }

    @Override
    public void afterEach(ExtensionContext context) throws IOException {
        millisByMethod.merge(context.getRequiredTestMethod().getName(), usedMillis() - millisBeforeMethod, Long::sum);
    }

    @Override
    public void afterAll(ExtensionContext context) throws IOException {
        String directory = System.getProperty("cpu.times");
        if (directory == null || !isOutermost(context)) {
            return;
        }
        String name = context.getRequiredTestClass().getName();
        List<String> lines = new ArrayList<>();
        lines.add((usedMillis() - millisBeforeClass) + "\t" + name);
        millisByMethod.forEach((method, millis) -> lines.add(millis + "\t" + method));
        Files.write(Files.createDirectories(Path.of(directory)).resolve(name + ".tsv"), lines);
    }

    private static boolean isOutermost(ExtensionContext context) {
        return context.getEnclosingTestClasses().isEmpty();
    }

    /** Only Linux reports the time of child processes, and it adds a child's time when that child has ended. */
    private static long usedMillis() throws IOException {
        if (!Files.exists(LINUX_STATUS)) {
            return ProcessHandle.current()
                    .info()
                    .totalCpuDuration()
                    .orElse(Duration.ZERO)
                    .toMillis();
        }
        String status = Files.readString(LINUX_STATUS);
        String[] fields = status.substring(status.lastIndexOf(')') + 2).split(" ", -1);
        long ticks = 0;
        for (int i = 11; i <= 14; i++) { // utime, stime, cutime and cstime in proc(5).
            ticks += Long.parseLong(fields[i]);
        }
        return ticks * MILLIS_PER_TICK;
    }
}

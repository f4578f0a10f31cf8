package io.jumpmq.testing;

import java.util.List;
import java.util.Map;

/**
 * Sets up Netty's leak detector, whose reports are errors in the log. It reports a buffer only after a garbage collection,
 * so the test that fails may be a later one than that which has caused the leak. The report shows where the buffer was created.
 */
final class BufferLeaks {
    /**
     * The detector records where one buffer in 16 was created; its default is one in 128. The higher levels also take a
     * stack trace when a buffer is used.
     */
    private static final Map<String, String> PROPERTIES =
            Map.of("io.netty.leakDetection.level", "simple", "io.netty.leakDetection.samplingInterval", "16");

    /** The Java options for a broker process. */
    static final List<String> JAVA_OPTIONS = PROPERTIES.entrySet().stream()
            .map(property -> "-D" + property.getKey() + "=" + property.getValue())
            .sorted()
            .toList();

    static final String LOGGER = "io.netty.util.ResourceLeakDetector";

    private BufferLeaks() {}

    /** Call it before Netty's first buffer. A property on the command line takes precedence. */
    static void detectInThisJvm() {
        PROPERTIES.forEach(System.getProperties()::putIfAbsent);
    }

    /**
     * Whether a report from the tests' JVM shows no fault of JumpMQ. The JMS client has its own Netty threads. And a simulated
     * node, which runs on no thread of Netty, abandons its unsent batches when it crashes or when its test ends.
     */
    static boolean isExcused(String report) {
        boolean isOfClient = !report.contains("io.jumpmq.") || report.contains("org.apache.qpid.jms.");
        boolean isSimulated = report.contains(".BatchWriter.") && !report.contains("io.netty.util.concurrent.");
        return isOfClient || isSimulated;
    }
}

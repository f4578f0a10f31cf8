package io.jumpmq.app;

import io.jumpmq.config.Options;
import io.jumpmq.config.Settings;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits {@code max_message_size} to a seventh of the heap. A message needs several times its size: it is copied while
 * it is received, converted or sent to another node. When it is read from disk, it must also fit into the memory that
 * is set aside for deliveries.
 */
final class MessageSizes {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");
    private static final long MIB = 1 << 20;

    private MessageSizes() {}

    /**
     * How many bytes one connection must be able to buffer for the largest message. It allows extra space for the
     * message's headers, because they count towards the memory of a transaction.
     *
     * @param connectionMemoryBytes the memory for all connections' unread output; by default an eighth of the heap
     */
    static long bufferBytes(long configuredBytes, long connectionMemoryBytes) {
        return Math.min(configuredBytes + MIB, largestBytes(Math.min(connectionMemoryBytes, Long.MAX_VALUE / 8) * 8));
    }

    private static long largestBytes(long heapBytes) {
        return heapBytes / 7 / MIB * MIB;
    }

    /** Logs a warning if the heap is too small for the setting. */
    static void warnIfLowered(Settings settings) {
        warning(settings.get(Options.MAX_MESSAGE_SIZE), Runtime.getRuntime().maxMemory())
                .ifPresent(LOG::warn);
    }

    static Optional<String> warning(long configuredBytes, long heapBytes) {
        if (configuredBytes <= largestBytes(heapBytes)) {
            return Optional.empty();
        }
        // Java reports a little less than -Xmx, so the advice has a margin.
        long neededMib = (configuredBytes + MIB - 1) / MIB * 8;
        return Optional.of(
                Options.MAX_MESSAGE_SIZE.key() + " = " + configuredBytes + " is too large for the JVM heap of "
                        + heapBytes / MIB + " MiB; messages above " + largestBytes(heapBytes)
                        + " bytes, a seventh of the heap, are refused."
                        + " Set JUMPMQ_JAVA_OPTS=-Xmx" + neededMib + "m, or lower the setting.");
    }
}

package io.jumpmq.app;

import io.jumpmq.config.Options;
import io.jumpmq.config.Settings;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How the heap limits {@code max_message_size}. A message may take a seventh of the heap: it is copied while it is
 * received, converted or sent to another node, and when it is read from disk it must fit into the memory that is set
 * aside for deliveries.
 */
final class MessageSizes {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");
    private static final long MIB = 1 << 20;

    private MessageSizes() {}

    /**
     * How many bytes one connection must be able to buffer for the largest message. That includes the message's
     * headers, which count towards a transaction's size too.
     *
     * @param connectionMemoryBytes by default an eighth of the heap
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

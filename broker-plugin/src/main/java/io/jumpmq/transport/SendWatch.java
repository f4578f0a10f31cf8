package io.jumpmq.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;

/**
 * Detects a client that has stopped reading: output is pending, and no byte of it has been sent within the timeout. A
 * client that reads slowly is not affected. Used only on the connection's event loop.
 */
final class SendWatch {
    private final long timeoutMillis;
    private boolean waiting;
    private long sinceMillis;

    // The socket's output position at the last progress: the current buffer, and how many of its bytes were sent.
    private int buffer;
    private long sentBytes;

    /** Creates a watch. A timeout of 0 disables it. */
    SendWatch(long timeoutMillis) {
        this.timeoutMillis = timeoutMillis;
    }

    /**
     * How many bytes must be sent before the channel is writable again. Returns 0 after the output is shut down,
     * although Netty then reports {@link Long#MAX_VALUE}.
     */
    static long excessBytes(Channel channel) {
        ChannelOutboundBuffer output = channel.unsafe().outboundBuffer();
        return output == null ? 0 : output.bytesBeforeWritable();
    }

    /** Restarts the timeout. */
    void restart() {
        waiting = false;
    }

    /** Whether pending output has made no progress within the timeout. Call it about once a second. */
    boolean isStuck(Channel channel, long nowMillis) {
        ChannelOutboundBuffer output = channel.unsafe().outboundBuffer();
        if (timeoutMillis == 0 || output == null || output.isEmpty()) {
            waiting = false;
            return false;
        }
        int nowBuffer = System.identityHashCode(output.current());
        long nowSentBytes = output.currentProgress();
        if (!waiting || nowBuffer != buffer || nowSentBytes != sentBytes) {
            waiting = true;
            sinceMillis = nowMillis;
            buffer = nowBuffer;
            sentBytes = nowSentBytes;
        }
        return nowMillis - sinceMillis >= timeoutMillis;
    }
}

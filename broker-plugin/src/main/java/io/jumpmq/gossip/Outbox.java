package io.jumpmq.gossip;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Packs consecutive frames for one peer into datagrams, and limits the bandwidth with a token bucket.
 *
 * <p>The content of a datagram begins with the sender's id, generation and incarnation (see {@link Member}), the
 * datagram's serial number and the receiver's {@linkplain Peer#tag tag}.
 */
final class Outbox {
    private static final int CONTENT_BYTES = Gossip.MAX_DATAGRAM_BYTES - Seal.OVERHEAD_BYTES;

    /**
     * The token bucket holds a second's allowance divided by this, so that a burst does not overflow the receivers'
     * socket buffers.
     */
    private static final int BURSTS_PER_SECOND = 4;

    private final Supplier<Member> self;
    private final Seal seal;
    private final GossipOutput output;
    private final Counters counters;
    private final int bytesPerSecond;
    private final byte[] content = new byte[CONTENT_BYTES];
    private @Nullable Peer receiver;
    private int length;
    private long serial;

    /** The remaining allowance, in thousandths of a byte; negative after a datagram that exceeded it. */
    private long tokens;

    private long refilledMillis;

    Outbox(Supplier<Member> self, Seal seal, GossipOutput output, Counters counters, int bytesPerSecond) {
        this.self = self;
        this.seal = seal;
        this.output = output;
        this.counters = counters;
        this.bytesPerSecond = bytesPerSecond;
        this.tokens = capacity();
    }

    private long capacity() {
        return 1_000L * bytesPerSecond / BURSTS_PER_SECOND;
    }

    /**
     * How many bytes the bandwidth limit allows now. Broadcasts and repairs check this before they send; probes and
     * joins do not.
     */
    long allowance(long nowMillis) {
        long elapsed = Math.min(Math.max(nowMillis - refilledMillis, 0), 60_000);
        refilledMillis = nowMillis;
        tokens = Math.min(capacity(), tokens + elapsed * bytesPerSecond);
        return tokens / 1_000 - length;
    }

    void send(Peer to, byte[] frame) {
        if (!to.equals(receiver) || length + frame.length > CONTENT_BYTES) {
            flush();
            begin(to);
        }
        System.arraycopy(frame, 0, content, length, frame.length);
        length += frame.length;
    }

    private void begin(Peer to) {
        Member sender = self.get();
        receiver = to;
        length = FrameWriter.putFixed(content, 0, sender.id(), Long.BYTES);
        length = FrameWriter.putNumber(content, length, sender.generation());
        length = FrameWriter.putNumber(content, length, sender.incarnation());
        length = FrameWriter.putNumber(content, length, ++serial);
        length = FrameWriter.putFixed(content, length, to.tag(), Integer.BYTES);
    }

    void flush() {
        Peer to = receiver;
        if (to != null) {
            byte[] datagram = seal.seal(content, length);
            receiver = null;
            length = 0;
            tokens = Math.max(-capacity(), tokens - 1_000L * datagram.length);
            counters.count(Counter.DATAGRAMS_SENT);
            counters.add(Counter.BYTES_SENT, datagram.length);
            output.send(to.address(), datagram);
        }
    }
}

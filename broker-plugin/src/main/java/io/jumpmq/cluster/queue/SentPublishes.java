package io.jumpmq.cluster.queue;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.NumberedPublish;
import io.jumpmq.broker.queue.stats.QueueLag;
import io.jumpmq.cluster.link.MessageWriter;
import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;

/** Encodes the messages that one lane sends, and measures how many are in flight. */
final class SentPublishes {
    private static final int MAX_UNRECEIVED_BYTES = 32 << 20;

    /** The time at which the bytes from this offset on were sent. */
    private record Mark(long offset, long millis) {}

    private final Loop loop;
    private final MessageWriter writer = new MessageWriter();

    /** The send times of the bytes in flight, with one entry per millisecond. */
    private final ArrayDeque<Mark> marks = new ArrayDeque<>();

    private long sentNumber;
    private long sentBytes;
    private long receivedNumber;
    private long receivedBytes;

    SentPublishes(Loop loop) {

        this.loop = loop;
    }

    void write(ByteBuf out, NumberedPublish publish) {
        int start = out.writerIndex();
        PublishCodec.write(out, publish, writer);
        count(out.writerIndex() - start);
        sentNumber++;
    }

    /**
     * Writes a message that is not a publish: a direct reply, or the annotations that a consumer adds to a delivery.
     */
    void write(ByteBuf out, Message reply) {
        int start = out.writerIndex();
        writer.write(out, reply);
        count(out.writerIndex() - start);
    }

    void endRound() {
        writer.endRound();
    }

    private void count(int bytes) {
        if (marks.isEmpty() || marks.getLast().millis != loop.nowMillis()) {
            marks.add(new Mark(sentBytes, loop.nowMillis()));
        }
        sentBytes += bytes;
    }

    /** Records that the peer has received this many publishes and bytes in total. */
    void received(long number, long bytes) {
        receivedNumber = Math.max(receivedNumber, number);
        receivedBytes = Math.max(receivedBytes, bytes);
        Mark oldest = null;
        while (!marks.isEmpty() && marks.getFirst().offset <= receivedBytes) {
            oldest = marks.removeFirst();
        }
        if (oldest != null && receivedBytes < sentBytes) {
            marks.addFirst(oldest);
        }
    }

    /**
     * Whether so many bytes are in flight that direct replies must be dropped. Unlike publishes, direct replies have no
     * flow control.
     */
    boolean isOverrun() {
        return sentBytes - receivedBytes > MAX_UNRECEIVED_BYTES;
    }

    /** The publishes whose receipt the peer has not reported. */
    QueueLag unreceived() {
        return new QueueLag(
                (int) (sentNumber - receivedNumber),
                sentBytes - receivedBytes,
                marks.isEmpty() ? 0 : loop.nowMillis() - marks.getFirst().millis);
    }
}

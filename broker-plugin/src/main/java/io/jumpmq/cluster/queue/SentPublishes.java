package io.jumpmq.cluster.queue;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.NumberedPublish;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.stats.QueueLag;
import io.jumpmq.cluster.link.MessageWriter;
import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;

/** Encodes the messages that one lane sends, and measures how many are in flight. */
final class SentPublishes {
    /** Publishers block while more encoded bytes than this are in flight. */
    private static final int WINDOW_BYTES = 4 << 20;

    /** When the bytes from an offset on were sent. */
    private record Mark(long offset, long millis) {}

    private final LeaderNode peer;
    private final Loop loop;
    private final MessageWriter writer = new MessageWriter();

    /** One for each millisecond in which something was sent that has not arrived. */
    private final ArrayDeque<Mark> marks = new ArrayDeque<>();

    private long sentNumber;
    private long sentBytes;
    private long receivedNumber;
    private long receivedBytes;
    private long takenBytes;
    private boolean isFull;

    SentPublishes(LeaderNode peer, Loop loop) {
        this.peer = peer;
        this.loop = loop;
    }

    void write(ByteBuf out, Publication publication) {
        int start = out.writerIndex();
        writer.write(out.writeByte(Awaited.of(publication)), publication.message());
        count(out.writerIndex() - start);
        sentNumber++;
    }

    void write(ByteBuf out, NumberedPublish publish) {
        int start = out.writerIndex();
        PublishCodec.write(out, publish, writer);
        count(out.writerIndex() - start);
        sentNumber++;
    }

    /** Writes a message that is not a publish: a direct reply or an annotation. */
    void write(ByteBuf out, Message reply) {
        int start = out.writerIndex();
        writer.write(out, reply);
        count(out.writerIndex() - start);
    }

    void endTurn() {
        writer.endTurn();
    }

    private void count(int bytes) {
        if (marks.isEmpty() || marks.getLast().millis != loop.nowMillis()) {
            marks.add(new Mark(sentBytes, loop.nowMillis()));
        }
        sentBytes += bytes;
        if (!isFull && sentBytes - takenBytes > WINDOW_BYTES) {
            isFull = true;
            peer.full(1);
        }
    }

    /** The peer has received this many publishes and bytes. */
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

    /** Whether direct replies must be dropped. No flow control limits them. */
    boolean isOverrun() {
        return sentBytes - receivedBytes > 8L * WINDOW_BYTES;
    }

    /** The publishes whose receipt the peer has not reported. */
    QueueLag unreceived() {
        return new QueueLag(
                (int) (sentNumber - receivedNumber),
                sentBytes - receivedBytes,
                marks.isEmpty() ? 0 : loop.nowMillis() - marks.getFirst().millis);
    }

    /** See {@link Report#HAVE}. */
    void have(long safe, long taken) {
        received(safe, taken); // A leader of an older version tells no more.

        takenBytes = taken;
        if (isFull && sentBytes - takenBytes <= WINDOW_BYTES / 2) {
            isFull = false;
            peer.full(-1);
        }
    }

    void close() {
        if (isFull) {
            isFull = false;
            peer.full(-1);
        }
    }
}

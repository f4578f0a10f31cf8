package io.jumpmq.cluster.queue;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.port.NumberedPublish;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.UnackedDeliveries;
import io.jumpmq.broker.queue.stats.QueueLag;
import io.jumpmq.cluster.link.MessageWriter;
import io.jumpmq.metrics.DropReason;
import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** What a loop has published to queues of another node, and how much of it that has taken over. The other end is {@link HostedPublishes}. */
final class SentPublishes {
    /** So much may be on its way that the leader has not taken over; then publishers wait. In bytes as encoded. */
    private static final int WINDOW_BYTES = 4 << 20;

    /** So long after a message was sent this node may hear that its queue was deleted. */
    private static final int HEARD_MILLIS = 2_000;

    private static final int LOOK_AGAIN_MILLIS = 5;

    private record Sent(RemoteQueue queue, Publication publication, long millis, boolean isNumbered) {}

    /** When the bytes from an offset on were sent. */
    private record Mark(long offset, long millis) {}

    private final LeaderNode peer;
    private final Loop loop;
    private final MessageWriter writer = new MessageWriter();

    /** Those whose publishers want an answer, by the numbers that all have in their order. */
    private final UnackedDeliveries<Sent> open = new UnackedDeliveries<>();

    private final UnackedDeliveries.Taker<Sent> accepted;

    /** One for each millisecond in which something was sent that has not arrived. */
    private final ArrayDeque<Mark> marks = new ArrayDeque<>();

    private long sentBytes;
    private long receivedNumber;
    private long receivedBytes;
    private long takenBytes;
    private boolean isFull;

    SentPublishes(LeaderNode peer, Loop loop) {
        this.peer = peer;
        this.loop = loop;
        this.accepted = (number, sent) -> sent.publication.answer(loop, PublishOutcome.ACCEPTED);
    }

    /** @param publication null: its publisher wants no answer */
    void write(ByteBuf out, RemoteQueue queue, Message message, @Nullable Publication publication) {
        int start = out.writerIndex();
        out.writeByte(publication == null ? Awaited.NOT : Awaited.of(publication));
        writer.write(out, message);
        count(out.writerIndex() - start);
        if (publication == null) {
            open.skip();
        } else {
            open.add(new Sent(queue, publication, loop.nowMillis(), false));
        }
    }

    void write(ByteBuf out, RemoteQueue queue, NumberedPublish publish) {
        Publication publication = publish.publication();
        int start = out.writerIndex();
        out.writeLong(publish.number()).writeBoolean(publish.resent());
        out.writeByte(Awaited.of(publication));
        writer.write(out, publication.message());
        count(out.writerIndex() - start);
        open.add(new Sent(queue, publication, loop.nowMillis(), true));
    }

    /** A direct reply; nobody hears what becomes of it. */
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

    /** All up to a number have arrived, and so many bytes. */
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

    /** Whether far more is on its way than publishers could send, who wait for room: direct replies do not. */
    boolean isOverrun() {
        return sentBytes - receivedBytes > 8L * WINDOW_BYTES;
    }

    /** What is not known to have arrived. */
    QueueLag unreceived() {
        return new QueueLag(
                (int) (open.nextTag() - 1 - receivedNumber),
                sentBytes - receivedBytes,
                marks.isEmpty() ? 0 : loop.nowMillis() - marks.getFirst().millis);
    }

    /**
     * The leader has so much.
     *
     * @param safe all up to this number are safe
     * @param taken how many bytes it has taken over
     */
    void have(long safe, long taken) {
        received(safe, taken); // A leader of an older version tells no more.
        open.takeUpTo(safe, accepted);
        takenBytes = taken;
        if (isFull && sentBytes - takenBytes <= WINDOW_BYTES / 2) {
            isFull = false;
            peer.full(-1);
        }
    }

    /** What became of a single one. */
    void settled(long number, PublishOutcome outcome) {
        Sent sent = open.take(number);
        if (sent != null && outcome == PublishOutcome.UNREACHABLE && !sent.isNumbered) {
            onQueueGone(sent);
        } else if (sent != null) {
            sent.publication.answer(loop, outcome);
        }
    }

    /** The leader no longer has the queue. This node's catalog may learn a little later whether it was deleted or has moved. */
    private void onQueueGone(Sent sent) {
        if (sent.queue.isDeleted()) {
            sent.publication.answer(loop, PublishOutcome.DELETED);
        } else if (sent.queue.isClosed() || loop.nowMillis() - sent.millis >= HEARD_MILLIS) {
            sent.publication.answer(loop, PublishOutcome.UNREACHABLE);
        } else {
            loop.schedule(() -> onQueueGone(sent), LOOK_AGAIN_MILLIS);
        }
    }

    /** Nobody will say any more what became of them. */
    void giveUp(PublishOutcome outcome) {
        if (isFull) {
            isFull = false;
            peer.full(-1);
        }
        long[] unanswered = {open.nextTag() - 1 - receivedNumber};
        open.takeUpTo(open.nextTag() - 1, (number, sent) -> {
            unanswered[0] -= number > receivedNumber ? 1 : 0;
            sent.publication.answer(loop, outcome);
        });
        receivedNumber = open.nextTag() - 1;
        peer.countDropped(
                outcome == PublishOutcome.UNKNOWN ? DropReason.LINK_LOST : DropReason.UNREACHABLE, peer, unanswered[0]);
    }

    /** What publishers wait to hear of, by queue. */
    Map<Long, QueueLag> lags() {
        Map<Long, QueueLag> lags = new HashMap<>();
        open.forEach((number, sent) -> lags.merge(
                sent.queue.id(),
                new QueueLag(1, sent.publication.footprint(), loop.nowMillis() - sent.millis),
                QueueLag::and));
        return lags;
    }
}

package io.jumpmq.session.amqp091;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.jumpmq.amqp.FrameReader;
import io.jumpmq.amqp.Method;
import io.jumpmq.amqp.PropertiesCodec;
import io.jumpmq.session.Connection;
import io.jumpmq.session.ConnectionSettings;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.lang.management.ManagementFactory;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Plays partly corrupted conversations to a whole broker. For any input, the answers must be valid and well formed, the
 * allocated memory must be proportional to the bytes sent, and no state may be left behind.
 */
@Tag("slow")
class SessionFuzzTest {
    private static final int CONVERSATIONS_PER_BROKER = 100;
    private static final int BROKERS_PER_COLLECTION = 20;
    private static final int WARM_UP_CONVERSATIONS = 300;
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    /**
     * The most memory that one frame may make the broker allocate: the initial buffer for a message body, plus a
     * margin. It must not depend on the body size that the frame announces.
     */
    private static final long BYTES_PER_FRAME = 256 << 10;

    private static final long BYTES_PER_TURN = 16 << 10;

    /**
     * The allocation allowed per byte of the broker's output. The output is copied several times, also by this test's
     * growing buffers.
     */
    private static final int COPIES = 16;

    private static final int FRAME_MAX = ConnectionSettings.DEFAULT.frameMaxBytes();

    /**
     * Plays conversations without a limit on their memory. A thread's count of allocated bytes includes what the
     * process allocates only once, such as classes.
     */
    @BeforeAll
    static void warmUp() {
        SteppedBroker broker = new SteppedBroker();
        for (long seed = -WARM_UP_CONVERSATIONS; seed < 0; seed++) {
            converse(broker, seed, new Tally(), false);
        }
    }

    @Test
    void fuzzedInputGetsValidAnswers() {
        fuzz(500_000, 100_000);
    }

    @Test
    @Tag("sweep")
    void fuzzedInputGetsValidAnswersWithMoreSeeds() {
        fuzz(1, 150_000);
    }

    /** Sends at least this many frames, with one seed for each conversation. */
    private static void fuzz(long firstSeed, long frames) {
        long seed = firstSeed;
        Tally tally = new Tally();
        while (tally.frames < frames) {
            List<SteppedBroker> brokers = new ArrayList<>();
            List<WeakReference<Connection>> ended = new ArrayList<>();
            while (brokers.size() < BROKERS_PER_COLLECTION && tally.frames < frames) {
                SteppedBroker broker = new SteppedBroker();
                brokers.add(broker);
                for (int i = 0; i < CONVERSATIONS_PER_BROKER && tally.frames < frames; i++) {
                    ended.add(converse(broker, seed++, tally, true));
                }
                assertThat(broker.vhost().queues())
                        .as("left behind by connections before seed %d", seed)
                        .noneMatch(queue -> queue.isExclusive());
            }
            System.gc();
            assertThat(ended.stream().filter(machine -> machine.get() != null))
                    .as("connections that something holds on to, before seed %d", seed)
                    .hasSizeLessThanOrEqualTo(1); // The test's stack may still reference the last connection.
            assertThat(brokers).allMatch(broker -> broker.backlog() == 0);
        }
        assertThat(tally.opened)
                .as("most conversations get beyond the handshake")
                .isGreaterThan(tally.conversations / 2);
        assertThat(tally.answers).as("conversations have answers").isGreaterThan(tally.frames / 4);
    }

    private static final class Tally {
        private long conversations;
        private long frames;
        private long opened;
        private long answers;
    }

    private static WeakReference<Connection> converse(SteppedBroker broker, long seed, Tally tally, boolean isWarm) {
        SplittableRandom random = new SplittableRandom(seed);
        List<byte[]> frames = new RandomConversation(random).frames();
        SteppedClient client = broker.connect(ConnectionSettings.DEFAULT);
        try {
            long allocated = 0;
            boolean whole = random.nextBoolean();
            List<byte[]> pieces = whole ? frames : RandomConversation.pieces(frames, random);
            for (byte[] piece : pieces) {
                long before = allocatedBytes();
                client.receive(piece);
                allocated += allocatedBytes() - before;
                if (!client.isClosed() && !client.machine().isSuspended()) {
                    assertThat(client.unreadBytes()).as("bytes kept").isLessThanOrEqualTo(FRAME_MAX);
                }
                for (int channel : closedChannels(client.written(), tally)) {
                    if (whole && client.unreadBytes() == 0) {
                        // Reopen the channel, so that the broker does not just discard the later frames.
                        client.receive(RandomConversation.reopening(channel));
                    }
                }
                if (random.nextInt(50) == 0) {
                    broker.advance(random.nextInt(90_000));
                }
            }
            closedChannels(client.written(), tally);
            assertThat(client.written().readableBytes())
                    .as("half a frame written")
                    .isZero();
            long limit =
                    frames.size() * BYTES_PER_FRAME + pieces.size() * BYTES_PER_TURN + client.writtenBytes() * COPIES;
            if (isWarm) {
                assertThat(allocated).as("bytes allocated").isLessThan(limit);
            }
            assertThat(broker.failures()).isEmpty();
        } catch (RuntimeException | AssertionError e) {
            broker.failures().forEach(e::addSuppressed);
            throw new AssertionError("seed " + seed, e);
        }
        client.hangUp();
        tally.conversations++;
        tally.frames += frames.size();
        tally.opened += client.log().stream().anyMatch(line -> line.startsWith("opened")) ? 1 : 0;
        return new WeakReference<>(client.machine());
    }

    /** Reads all of the broker's output, and returns the channels that it closed. */
    private static List<Integer> closedChannels(ByteBuf written, Tally tally) {
        if (written.readableBytes() >= 8 && written.getByte(written.readerIndex()) == 'A') {
            written.skipBytes(8);
        }
        List<Integer> closed = new ArrayList<>();
        FrameReader reader = new FrameReader(FRAME_MAX);
        while (reader.next(written)) {
            ByteBuf payload = written.slice(reader.payloadIndex(), reader.payloadLength());
            switch (reader.type()) {
                case FrameReader.METHOD -> {
                    if (!hasKey(payload.getInt(0)) && Method.read(payload) instanceof Method.ChannelClose) {
                        closed.add(reader.channel());
                    }
                }
                case FrameReader.HEADER ->
                    PropertiesCodec.decode(ByteBufUtil.getBytes(payload, 12, payload.readableBytes() - 12));
                case FrameReader.BODY, FrameReader.HEARTBEAT -> {}
                default -> throw new AssertionError("a frame of type " + reader.type());
            }
            tally.answers++;
        }
        return closed;
    }

    /** Whether a method echoes the published routing key, which may not be valid UTF-8. */
    private static boolean hasKey(int id) {
        return id == Method.BasicReturn.ID || id == Method.BasicDeliver.ID || id == Method.BasicGetOk.ID;
    }

    private static long allocatedBytes() {
        return THREADS.getCurrentThreadAllocatedBytes();
    }
}

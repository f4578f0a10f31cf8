package io.jumpmq.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.FrameReader;
import io.jumpmq.amqp.FrameWriter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class UnreadBytesTest {
    private static final int[] SIZES = {1, 100, 3_000, 9_000, 140_000};

    private final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(false);
    private final UnreadBytes unread = new UnreadBytes();

    @Test
    void everyPayloadByteArrivesOnceAndNoBufferLeaks() {
        for (int seed = 0; seed < 100; seed++) {
            Random random = new Random(seed);
            ByteBuf wire = Unpooled.buffer();
            ByteBuf sent = Unpooled.buffer();
            for (int frame = 0; frame < 12; frame++) {
                byte[] payload = new byte[size(random)];
                random.nextBytes(payload);
                int start = FrameWriter.begin(wire, random.nextInt(4) == 0 ? FrameReader.HEADER : FrameReader.BODY, 1);
                FrameWriter.end(wire.writeBytes(payload), start);
                sent.writeBytes(payload);
            }
            FrameReader reader = new FrameReader(0);
            ByteBuf received = Unpooled.buffer();
            while (wire.isReadable() || unread.size() > 0) {
                int length = Math.min(wire.readableBytes(), size(random));
                unread.add(allocator.heapBuffer(length).writeBytes(wire, length));
                if (random.nextInt(5) > 0) { // Like a connection, sometimes skip decoding, and sometimes stop early.
                    unread.decode(in -> {
                        while (random.nextInt(10) > 0 && (reader.next(in) || reader.nextPart(in))) {
                            received.writeBytes(in, reader.payloadIndex(), reader.payloadLength());
                        }
                    });
                }
            }
            unread.clear();
            assertThat(ByteBufUtil.equals(received, sent)).as("seed %d", seed).isTrue();
            assertThat(allocator.metric().usedHeapMemory()).as("seed %d", seed).isZero();
        }
    }

    private static int size(Random random) {
        return 1 + random.nextInt(SIZES[random.nextInt(SIZES.length)]);
    }

    @Test
    void aLongReadThatCompletesAPartialFrameIsMostlyDecodedWithoutCopying() {
        unread.add(allocator.heapBuffer().writeZero(10));
        unread.decode(in -> {});
        ByteBuf read = allocator.heapBuffer().writeZero(64_000);
        unread.add(read);

        List<Boolean> inPlace = new ArrayList<>();
        unread.decode(in -> {
            inPlace.add(in.array() == read.array());
            in.skipBytes(in.readableBytes() / 100 * 100);
        });

        assertThat(inPlace).containsExactly(false, true);
        assertThat(unread.size()).isEqualTo(10);
    }
}

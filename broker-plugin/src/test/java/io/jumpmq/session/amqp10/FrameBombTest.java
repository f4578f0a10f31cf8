package io.jumpmq.session.amqp10;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import org.junit.jupiter.api.Test;

/** A small frame must not make the decoder allocate or recurse without a limit. */
class FrameBombTest {
    private static final int ITEMS = 10_000;

    private static void assertRefused(ByteBuf body, String reason) {
        ByteBuf frame = Unpooled.buffer()
                .writeInt(8 + body.readableBytes())
                .writeInt(2 << 24)
                .writeBytes(body);

        assertThatThrownBy(() -> FrameCodec.get().read(frame, 0, 1 << 17)).hasMessageContaining(reason);
    }

    @Test
    void arraysWhoseElementsTakeNoBytesAreRefused() {
        ByteBuf list = Unpooled.buffer().writeByte(0xd0).writeInt(4 + 4 * ITEMS).writeInt(ITEMS);
        for (int i = 0; i < ITEMS; i++) {
            list.writeByte(0xe0).writeByte(2).writeByte(255).writeByte(0x40);
        }

        assertRefused(list, "255 items cannot fit");
    }

    @Test
    void deepNestingIsRefused() {
        ByteBuf lists = Unpooled.buffer();
        for (int left = ITEMS - 1; left >= 0; left--) {
            lists.writeByte(0xd0).writeInt(5 + 9 * left).writeInt(1);
        }

        assertRefused(lists.writeByte(0x40), "nested deeper than 30");
    }
}

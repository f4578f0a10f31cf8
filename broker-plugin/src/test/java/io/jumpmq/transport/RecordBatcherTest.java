package io.jumpmq.transport;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class RecordBatcherTest {
    private final List<String> seen = new ArrayList<>();
    private final ChannelPipeline pipeline = new EmbeddedChannel(new RecordBatcher(), new Reader()).pipeline();

    private final class Reader extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            ByteBuf bytes = (ByteBuf) message;
            seen.add(bytes.toString(US_ASCII));
            bytes.release();
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
            seen.add("event");
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            seen.add("error");
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            seen.add("end");
        }
    }

    private ChannelPipeline record(String text) {
        return pipeline.fireChannelRead(Unpooled.copiedBuffer(text, US_ASCII));
    }

    @Test
    void tlsRecordsThatFillABatchArePassedOnBeforeTheSocketReadEnds() {
        String half = "x".repeat(RecordBatcher.FULL_BYTES / 2);
        record(half);
        record(half);
        record("rest");
        assertThat(seen).containsExactly(half + half);

        pipeline.fireChannelReadComplete();
        assertThat(seen).containsExactly(half + half, "rest");
    }

    @Test
    void bufferedDataIsPassedOnBeforeACloseNotifyAnErrorOrTheEndOfTheSocket() {
        record("a").fireUserEventTriggered("close_notify");
        record("b").fireExceptionCaught(new IOException("bad record"));
        record("c").fireChannelInactive();

        assertThat(seen).containsExactly("a", "event", "b", "error", "c", "end");
    }
}

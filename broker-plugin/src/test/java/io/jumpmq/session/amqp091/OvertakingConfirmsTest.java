package io.jumpmq.session.amqp091;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.FrameWriter;
import io.jumpmq.amqp.Method;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests confirms that are ready before the confirm of an earlier message. A channel's second message goes to a stalled
 * queue, and the later ones to a responsive queue.
 */
class OvertakingConfirmsTest {
    private static final int MANY = 100;

    private final TwoNodes nodes = new TwoNodes();
    private final SteppedPeer peer = new SteppedPeer(nodes.near);

    @BeforeEach
    void leaveOneOpen() throws IOException {
        play("""
                > open capabilities=cancels
                > 1 channel.open
                < 1 channel.open-ok
                > 1 confirm.select
                < 1 confirm.select-ok
                """);
        publish("far", 1);
        play("< 1 basic.ack delivery-tag=1");
        nodes.stall();
        publish("far", 1);
    }

    @AfterEach
    void nothingMoreComes() {
        peer.advance(10);
        assertThat(peer.next()).isNull();
        assertThat(nodes.failures()).isEmpty();
    }

    private void play(String script) throws IOException {
        new ScriptedConversation("script", peer).play(script.lines().toList());
    }

    private void publish(String queue, int count) {
        ByteBuf out = Unpooled.buffer();
        for (int i = 0; i < count; i++) {
            FrameWriter.method(out, 1, new Method.BasicPublish("", queue, false, false));
            FrameWriter.content(out, 1, new byte[2], new byte[1], 0);
        }
        peer.send(ByteBufUtil.getBytes(out));
    }

    private static String oneByOne(int first, int count) {
        return IntStream.range(first, first + count)
                .mapToObj(tag -> "< 1 basic.ack delivery-tag=" + tag + " multiple=false\n")
                .collect(Collectors.joining());
    }

    @Test
    void aFewOutOfOrderConfirmsAreSentAtOnce() throws IOException {
        publish("near", ConfirmMode.FEW);
        play(oneByOne(3, ConfirmMode.FEW));
    }

    @Test
    void manyConfirmsShareOneMultipleAckIfTheStalledQueueConfirmsSoon() throws IOException {
        publish("near", MANY);
        nodes.goOn();
        play("< 1 basic.ack delivery-tag=102 multiple=true");
    }

    @Test
    void aSlowQueueDelaysEachBatchOfOtherConfirmsByOneMillisecond() throws IOException {
        for (int first : new int[] {3, 3 + MANY}) {
            publish("near", MANY);
            peer.advance(1);
            play(oneByOne(first, MANY));
        }
    }

    @Test
    void pendingConfirmsAreSentBeforeTheChannelCloses() throws IOException {
        publish("near", MANY);
        play("> 1 channel.close\n" + oneByOne(3, MANY) + "< 1 channel.close-ok");
    }
}

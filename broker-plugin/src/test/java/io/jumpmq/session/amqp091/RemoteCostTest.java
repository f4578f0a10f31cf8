package io.jumpmq.session.amqp091;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.jumpmq.amqp.FrameWriter;
import io.jumpmq.amqp.Method;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.value.FieldTable;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Measures the cost of a message for both brokers and their link, on one thread. It compares clients on the queue's
 * node with a publisher or consumer on another node.
 */
@Tag("long")
class RemoteCostTest {
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    private static final int BATCH = 100;
    private static final int BATCHES = 2_000;
    private static final int ROUNDS = 7;

    /** A publisher and a consumer of one queue. */
    private static final class Pair {
        private final SteppedClient publisher;
        private final SteppedClient consumer;
        private final byte[] batch;
        private final boolean acknowledges;
        private long delivered;

        Pair(
                SteppedBroker publishers,
                SteppedBroker consumers,
                String queue,
                int bytes,
                boolean confirms,
                boolean acknowledges) {
            this.acknowledges = acknowledges;
            publisher = publishers.connect(ConnectionSettings.DEFAULT);
            consumer = consumers.connect(ConnectionSettings.DEFAULT);
            ByteBuf out = SteppedClient.opening();
            if (confirms) {
                FrameWriter.method(out, 1, new Method.ConfirmSelect(false));
            }
            publisher.receive(ByteBufUtil.getBytes(out));
            out = SteppedClient.opening();
            FrameWriter.method(
                    out, 1, new Method.BasicConsume(queue, "c", false, !acknowledges, false, false, FieldTable.EMPTY));
            consumer.receive(ByteBufUtil.getBytes(out));
            out = Unpooled.buffer();
            for (int i = 0; i < BATCH; i++) {
                FrameWriter.method(out, 1, new Method.BasicPublish("", queue, false, false));
                FrameWriter.content(out, 1, new byte[] {0, 0}, "x".repeat(bytes).getBytes(UTF_8), 131_072);
            }
            batch = ByteBufUtil.getBytes(out);
        }

        void pass() {
            publisher.receive(batch);
            publisher.written().clear();
            consumer.written().clear();
            delivered += BATCH;
            if (acknowledges) {
                ByteBuf out = Unpooled.buffer();
                FrameWriter.method(out, 1, new Method.BasicAck(delivered, true));
                consumer.receive(ByteBufUtil.getBytes(out));
            }
        }

        /** The CPU nanoseconds and the allocated bytes per message. */
        long[] measure() {
            long cpu = THREADS.getCurrentThreadCpuTime();
            long allocated =
                    THREADS.getThreadAllocatedBytes(Thread.currentThread().getId());
            for (int i = 0; i < BATCHES; i++) {
                pass();
            }
            return new long[] {
                (THREADS.getCurrentThreadCpuTime() - cpu) / (BATCHES * BATCH),
                (THREADS.getThreadAllocatedBytes(Thread.currentThread().getId()) - allocated) / (BATCHES * BATCH)
            };
        }
    }

    @ParameterizedTest
    @CsvSource({
        "publish, 16, false, false",
        "publish, 16, true, false",
        "publish, 1024, true, false",
        "consume, 16, false, false",
        "consume, 16, false, true",
        "consume, 1024, false, true"
    })
    void measuresTheCostOfARemoteClient(String who, int bytes, boolean confirms, boolean acknowledges) {
        TwoNodes nodes = new TwoNodes();
        boolean publishes = who.equals("publish");
        Pair here = new Pair(nodes.near, nodes.near, "near", bytes, confirms, acknowledges);
        Pair elsewhere = new Pair(
                publishes ? nodes.near : nodes.far,
                publishes ? nodes.far : nodes.near,
                "far",
                bytes,
                confirms,
                acknowledges);
        long[][] local = new long[ROUNDS][];
        long[][] remote = new long[ROUNDS][];
        for (int i = 0; i < ROUNDS; i++) {
            local[i] = here.measure();
            remote[i] = elsewhere.measure();
        }
        long[] before = median(local);
        long[] after = median(remote);
        System.out.printf(
                "%s elsewhere, %,d bytes%s%s: CPU %,d ns here, %,d ns elsewhere (%.2f times); allocated %,d and %,d bytes%n",
                who,
                bytes,
                confirms ? ", confirmed" : "",
                acknowledges ? ", acknowledged" : "",
                before[0],
                after[0],
                (double) after[0] / before[0],
                before[1],
                after[1]);
        assertThat(nodes.failures()).isEmpty();
        assertThat(nodes.queue("far").figures().ready()).isZero();
        assertThat(after[0]).isLessThan(4 * before[0]);
    }

    private static long[] median(long[][] rounds) {
        Arrays.sort(rounds, (one, other) -> Long.compare(one[0], other[0]));
        return rounds[rounds.length / 2];
    }
}

package io.jumpmq.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.management.ThreadMXBean;
import io.jumpmq.amqp.FrameReader;
import io.jumpmq.amqp.FrameWriter;
import io.jumpmq.amqp.Method;
import io.jumpmq.amqp.OpeningFrames;
import io.jumpmq.broker.Broker;
import io.jumpmq.metrics.SocketCounters;
import io.jumpmq.value.FieldTable;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Limits what a message of 1,000 bytes costs the broker: the memory that its threads allocate, how often they sleep,
 * their read and write system calls, and the bytes appended to the log. Each limit was set 25 % above the usual measured
 * value. The margin is 50 % for sleeps, and for the system calls of batched messages, because both depend on timing. A
 * code change that exceeds a limit has made every message more expensive.
 *
 * <p>The counts include the broker's periodic work, whose share grows when the messages take longer. So the test needs an
 * idle machine.
 */
@Tag("slow")
@Tag("timed")
class CostPerMessageTest {
    private static final String THREADS = "jumpmq-";

    /**
     * The thread that writes the log, with its name cut to Linux's 15 characters. Another thread prepares its files.
     */
    private static final String WRITER = "jumpmq-store-wr";

    private static final int BATCH = 64;
    private static final Method CONSUME =
            new Method.BasicConsume("q", "c", false, true, false, false, FieldTable.EMPTY);
    private static final byte[] TRANSIENT = {0, 0};
    private static final byte[] PERSISTENT = {0x10, 0, 2};

    @TempDir
    private Path folder = Path.of("");

    private int bodyBytes = 1000;
    private JumpMq broker;
    private Socket socket;
    private DataInputStream in;

    @BeforeEach
    void connect() throws IOException {
        assumeTrue(Files.isDirectory(Path.of("/proc/self/task")), "this system does not count for each thread");
        broker = JumpMq.builder().port(0).threads(1).dataDirectory(folder).start();
        socket = new Socket(InetAddress.getLoopbackAddress(), broker.port());
        socket.setTcpNoDelay(true);
        in = new DataInputStream(new BufferedInputStream(socket.getInputStream(), 1 << 17));
        ByteBuf out = Unpooled.buffer();
        OpeningFrames.write(out, 2047, 0);
        FrameWriter.method(out, 1, new Method.QueueDeclare("q", false, true, false, false, false, FieldTable.EMPTY));
        socket.getOutputStream().write(ByteBufUtil.getBytes(out));
    }

    @AfterEach
    void stop() throws IOException {
        if (broker != null) {
            socket.close();
            broker.close();
        }
    }

    /** The resources that all of the broker's threads have used so far. */
    private record Work(long allocatedBytes, long sleeps, long calls, long writtenBytes) {
        static Work now(Broker broker) throws IOException {
            ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
            long[] ids = Arrays.stream(threads.getThreadInfo(threads.getAllThreadIds()))
                    .filter(thread -> thread != null && thread.getThreadName().startsWith(THREADS))
                    .mapToLong(ThreadInfo::getThreadId)
                    .toArray();
            long sleeps = 0;
            long written = 0;
            SocketCounters sockets = broker.counters().sockets(broker.loops().get(0));
            // Linux's I/O statistics count neither recv nor send, so start with the broker's own counts of those calls.
            long calls = sockets.reads() + sockets.writes();
            try (DirectoryStream<Path> tasks = Files.newDirectoryStream(Path.of("/proc/self/task"))) {
                for (Path task : tasks) {
                    try {
                        String name = Files.readString(task.resolve("comm"));
                        if (name.startsWith(THREADS)) {
                            sleeps += number(task.resolve("status"), "voluntary_ctxt_switches:");
                            calls += number(task.resolve("io"), "syscr:") + number(task.resolve("io"), "syscw:");
                        }
                        if (name.startsWith(WRITER)) {
                            written += number(task.resolve("io"), "wchar:");
                        }
                    } catch (IOException e) {
                        // An unrelated thread has just ended.
                    }
                }
            }
            return new Work(Arrays.stream(threads.getThreadAllocatedBytes(ids)).sum(), sleeps, calls, written);
        }

        private static long number(Path file, String name) throws IOException {
            return Files.readAllLines(file).stream()
                    .filter(line -> line.startsWith(name))
                    .mapToLong(
                            line -> Long.parseLong(line.substring(name.length()).strip()))
                    .findFirst()
                    .orElseThrow();
        }
    }

    /** The resources that the broker used per message. */
    private record Cost(double allocatedBytes, double sleeps, double calls, double writtenBytes) {
        static Cost of(Work before, Work after, int messages) {
            return new Cost(
                    (double) (after.allocatedBytes - before.allocatedBytes) / messages,
                    (double) (after.sleeps - before.sleeps) / messages,
                    (double) (after.calls - before.calls) / messages,
                    (double) (after.writtenBytes - before.writtenBytes) / messages);
        }

        void requireAtMost(double maxAllocatedBytes, double maxSleeps, double maxCalls, double maxWrittenBytes) {
            assertThat(calls).as("reads and writes for each message").isLessThanOrEqualTo(maxCalls);
            assertThat(allocatedBytes).as("bytes allocated for each message").isLessThanOrEqualTo(maxAllocatedBytes);
            assertThat(sleeps).as("sleeps of threads for each message").isLessThanOrEqualTo(maxSleeps);
            assertThat(writtenBytes).as("bytes written for each message").isLessThanOrEqualTo(maxWrittenBytes);
        }
    }

    private interface Answer {
        /** Returns once this many messages in total have been confirmed or delivered. */
        void await(int messages) throws IOException;
    }

    /**
     * Publishes batches of {@code batch} messages, each after the previous one was confirmed or delivered, and returns
     * the cost per message. It sends twice {@code batches}: the first half warms up the JIT compiler, and is not
     * measured.
     */
    private Cost cost(int batches, int batch, byte[] properties, Answer answer) throws IOException {
        ByteBuf out = Unpooled.buffer();
        for (int i = 0; i < batch; i++) {
            FrameWriter.method(out, 1, new Method.BasicPublish("", "q", false, false));
            FrameWriter.content(out, 1, properties, new byte[bodyBytes], 131_072);
        }
        byte[] bytes = ByteBufUtil.getBytes(out);
        Work before = Work.now(broker.running().node().broker());
        for (int i = 1; i <= 2 * batches; i++) {
            socket.getOutputStream().write(bytes);
            answer.await(i * batch);
            if (i == batches) {
                before = Work.now(broker.running().node().broker());
            }
        }
        return Cost.of(before, Work.now(broker.running().node().broker()), batches * batch);
    }

    private int answered;

    /** Reads until this many message bodies have arrived in total. */
    private void awaitBodies(int count) throws IOException {
        while (answered < count) {
            if (readFrame() == FrameReader.BODY) {
                answered++;
            }
        }
    }

    /** Reads until all messages up to this one are confirmed. */
    private void awaitConfirm(int message) throws IOException {
        while (answered < message) {
            readFrame();
        }
    }

    /** Reads a frame, records it if it is a confirm, and returns its type. */
    private int readFrame() throws IOException {
        int type = in.readUnsignedByte();
        in.readShort();
        byte[] payload = in.readNBytes(in.readInt());
        in.readByte();
        ByteBuf content = Unpooled.wrappedBuffer(payload);
        if (type == FrameReader.METHOD && Method.read(content) instanceof Method.BasicAck ack) {
            answered = (int) ack.deliveryTag();
        }
        return type;
    }

    private void send(Method method) throws IOException {
        ByteBuf out = Unpooled.buffer();
        FrameWriter.method(out, 1, method);
        socket.getOutputStream().write(ByteBufUtil.getBytes(out));
    }

    @Test
    void transientMessagesInBatchesStayWithinTheCostLimits() throws IOException {
        send(CONSUME);
        cost(2_000, BATCH, TRANSIENT, this::awaitBodies).requireAtMost(1_600, 0.04, 0.15, 0);
    }

    @Test
    void singleTransientMessagesStayWithinTheCostLimits() throws IOException {
        send(CONSUME);
        cost(5_000, 1, TRANSIENT, this::awaitBodies).requireAtMost(2_300, 2, 2.5, 0);
    }

    @Test
    void aLargeBodyIsAllocatedOnce() throws IOException {
        bodyBytes = 1_000_000;
        send(new Method.ConfirmSelect(false));
        assertThat(cost(10, 1, TRANSIENT, this::awaitConfirm).allocatedBytes()).isLessThan(1.25 * bodyBytes);
    }

    @Test
    void persistentMessagesInBatchesStayWithinTheCostLimits() throws IOException {
        send(new Method.ConfirmSelect(false));
        cost(500, BATCH, PERSISTENT, this::awaitConfirm).requireAtMost(1_950, 0.25, 0.2, 1_350);
    }

    /**
     * A message that is acknowledged before its write is never written, so timing decides which messages reach the
     * disk. The limits allow for half of them to be written.
     */
    @Test
    void persistentMessagesThatAreAcknowledgedAtOnceStayWithinTheCostLimits() throws IOException {
        send(new Method.ConfirmSelect(false));
        send(new Method.BasicConsume("q", "c", false, false, false, false, FieldTable.EMPTY));
        Cost cost = cost(4_000, 1, PERSISTENT, message -> {
            int type;
            do {
                type = readFrame();
            } while (type != FrameReader.BODY);
            send(new Method.BasicAck(message, false));
            awaitConfirm(message);
        });
        cost.requireAtMost(3_900, 5, 6.3, 600);
    }

    /**
     * Each message costs one flush and not two, because the store writes its record of a completed flush together with
     * the next message.
     */
    @Test
    void singlePersistentMessagesStayWithinTheCostLimits() throws IOException {
        send(new Method.ConfirmSelect(false));
        cost(2_000, 1, PERSISTENT, this::awaitConfirm).requireAtMost(4_550, 7.2, 6.3, 1_400);
    }
}

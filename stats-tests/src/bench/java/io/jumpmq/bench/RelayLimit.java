package io.jumpmq.bench;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Locale;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;

/**
 * Measures the least CPU that any broker needs for a single message: one thread wakes, reads 1 kB and sends it back, a
 * thousand times a second. It then repeats that with a write and a flush in between. Run it as a single source file:
 *
 * <pre>java stats-tests/src/bench/java/io/jumpmq/bench/RelayLimit.java DIRECTORY</pre>
 */
public final class RelayLimit {
    private static final int BYTES = 1_000;
    private static final int MESSAGES = 4_000;
    private static final int WARM_UP = 30_000;
    private static final long APART_NANOS = 1_000_000;

    private RelayLimit() {}

    private interface Step {
        void take(ByteBuffer message) throws IOException;
    }

    /** Measures and prints. */
    @SuppressWarnings("SystemOut") // This program prints its results.
    public static void main(String[] arguments) throws Exception {
        Path path = Files.createTempFile(Path.of(arguments[0]), "relay", null);
        Files.write(path, new byte[MESSAGES * BYTES]);
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE, StandardOpenOption.DELETE_ON_CLOSE)) {
            file.force(true);
            micros(WARM_UP, 0, message -> {});
            double passed = micros(MESSAGES, APART_NANOS, message -> {});
            double flushed = micros(MESSAGES, APART_NANOS, message -> {
                file.write(message);
                file.force(false);
            });
            System.out.printf(
                    Locale.ROOT,
                    "microseconds of CPU a message: passed on %.0f, flushed first %.0f%n",
                    passed,
                    flushed);
        }
    }

    private static double micros(int count, long apartNanos, Step step) throws Exception {
        try (ServerSocketChannel server =
                        ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
                SocketChannel client = SocketChannel.open(server.getLocalAddress());
                SocketChannel served = server.accept()) {
            client.setOption(StandardSocketOptions.TCP_NODELAY, true);
            served.setOption(StandardSocketOptions.TCP_NODELAY, true);
            FutureTask<Long> relay = new FutureTask<>(() -> relay(served, count, step));
            new Thread(relay).start();
            ByteBuffer message = ByteBuffer.allocateDirect(BYTES);
            for (int i = 0; i < count; i++) {
                LockSupport.parkNanos(apartNanos);
                client.write(message.clear());
                read(client, message);
            }
            return relay.get() / 1e3 / count;
        }
    }

    /** Relays this many messages, and returns the CPU time that it took, in nanoseconds. */
    private static long relay(SocketChannel socket, int count, Step step) throws IOException {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        ByteBuffer message = ByteBuffer.allocateDirect(BYTES);
        long before = threads.getCurrentThreadCpuTime();
        try (socket) {
            for (int i = 0; i < count; i++) {
                step.take(read(socket, message));
                socket.write(message.clear());
            }
        }
        return threads.getCurrentThreadCpuTime() - before;
    }

    private static ByteBuffer read(SocketChannel socket, ByteBuffer message) throws IOException {
        message.clear();
        while (message.hasRemaining()) {
            if (socket.read(message) < 0) {
                throw new IOException("the other end has gone");
            }
        }
        return message.flip();
    }
}

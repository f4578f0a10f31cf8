package io.jumpmq.bench.suite;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.SocketFactory;
import javax.net.ssl.SSLSocketFactory;

/** Many clients that act at once. A client whose connection fails tries again a second later. */
final class Fleet implements AutoCloseable {
    private static final int AT_ONCE = 2_000;

    /**
     * The maximum number of concurrent TLS handshakes. The clients share the broker's cores, so with more handshakes
     * all of them can time out again and again.
     */
    private static final int AT_ONCE_WITH_TLS = 200;

    private static final int RETRY_MILLIS = 1_000;

    private final SocketFactory sockets;
    private final int size;
    private final ExecutorService threads;
    private final Queue<LightConnection> connections = new ConcurrentLinkedQueue<>();
    private final AtomicInteger failedAttempts = new AtomicInteger();

    /** What a client does with its connection. */
    @FunctionalInterface
    interface Action {
        void run(LightConnection connection) throws IOException;
    }

    Fleet(SocketFactory sockets, int size) {
        this.sockets = sockets;
        this.size = size;
        threads = Executors.newFixedThreadPool(sockets instanceof SSLSocketFactory ? AT_ONCE_WITH_TLS : AT_ONCE);
    }

    /** Connects all clients, spread evenly over these ports, and runs the action on each connection. */
    void connect(List<Integer> ports, Action action) throws Exception {
        List<Callable<Boolean>> clients = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            int port = ports.get(i % ports.size());
            clients.add(() -> connect(port, action));
        }
        runAll(clients);
    }

    private boolean connect(int port, Action action) throws InterruptedException {
        while (true) {
            try {
                LightConnection connection = new LightConnection(sockets, port);
                connections.add(connection);
                action.run(connection);
                return true;
            } catch (IOException e) {
                failedAttempts.incrementAndGet();
                Thread.sleep(RETRY_MILLIS);
            }
        }
    }

    void each(Action action) throws Exception {
        runAll(connections.stream()
                .<Callable<Boolean>>map(connection -> () -> {
                    action.run(connection);
                    return true;
                })
                .toList());
    }

    private void runAll(List<Callable<Boolean>> clients) throws Exception {
        for (Future<Boolean> client : threads.invokeAll(clients)) {
            client.get();
        }
    }

    int failedAttempts() {
        return failedAttempts.get();
    }

    /** Resets all connections, and forgets the failed attempts. */
    void disconnect() {
        connections.forEach(LightConnection::abort);
        connections.clear();
        failedAttempts.set(0);
    }

    @Override
    public void close() {
        threads.shutdownNow();
        disconnect();
    }
}

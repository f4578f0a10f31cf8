package io.jumpmq.bench.suite;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;

/** The loopback ports of one node. Only the first node of RabbitMQ runs a port mapper. */
public record Ports(int amqp, int amqps, int management, int https, int metrics, int cluster, int portMapper) {
    /** The first port of the range. The range ends where Linux's ephemeral ports begin. */
    private static final int FIRST = Settings.firstPort();

    private static final int COUNT = 32_768 - FIRST;
    private static int tried;

    static Ports free() throws IOException {
        return new Ports(next(), next(), next(), next(), next(), next(), next());
    }

    static synchronized int next() throws IOException {
        for (int attempt = 0; attempt < COUNT; attempt++) {
            int port = FIRST + tried++ % COUNT;
            if (isFree(port)) {
                return port;
            }
        }
        throw new IOException("no free port from " + FIRST);
    }

    private static boolean isFree(int port) throws IOException {
        try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.isBound();
        } catch (BindException e) {
            return false;
        }
    }
}

package io.jumpmq.app;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Relays AMQP 0-9-1 connections to a broker on this machine, and lets a test change the broker's frames. */
final class AmqpRelay implements AutoCloseable {
    static final int METHOD = 1;
    static final int HEADER = 2;
    static final int BODY = 3;

    /** The type, channel and size that precede a frame's payload. */
    static final int PREFIX_BYTES = 7;

    /** Passes on one of the broker's frames, or does something else. */
    interface Filter {
        void pass(byte[] frame, OutputStream client) throws IOException, InterruptedException;
    }

    private interface Task {
        void run() throws IOException, InterruptedException;
    }

    private final ServerSocket listener = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
    private final List<Socket> clients = new CopyOnWriteArrayList<>();

    AmqpRelay(int brokerPort, Filter filter) throws IOException {
        start(listener, () -> {
            while (true) {
                Socket client = listener.accept();
                clients.add(client);
                Socket broker = new Socket(InetAddress.getLoopbackAddress(), brokerPort);
                start(broker, () -> client.getInputStream().transferTo(broker.getOutputStream()));
                start(client, () -> relay(new DataInputStream(broker.getInputStream()), filter, client));
            }
        });
    }

    private static void start(AutoCloseable resource, Task task) {
        Thread thread = new Thread(() -> {
            try (resource) {
                task.run();
            } catch (Exception ended) {
                // One side has closed its socket, and now the other side's is closed too.
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    private static void relay(DataInputStream broker, Filter filter, Socket client)
            throws IOException, InterruptedException {
        byte[] prefix = new byte[PREFIX_BYTES];
        OutputStream out = client.getOutputStream();
        while (true) {
            broker.readFully(prefix);
            int rest = ByteBuffer.wrap(prefix).getInt(PREFIX_BYTES - Integer.BYTES) + 1;
            byte[] frame = ByteBuffer.allocate(PREFIX_BYTES + rest).put(prefix).array();
            broker.readFully(frame, PREFIX_BYTES, rest);
            filter.pass(frame, out);
        }
    }

    static boolean isMethod(byte[] frame, int classId, int methodId) {
        return frame[0] == METHOD && ByteBuffer.wrap(frame).getInt(PREFIX_BYTES) == (classId << 16 | methodId);
    }

    int port() {
        return listener.getLocalPort();
    }

    /** How many connections it has accepted. */
    int connections() {
        return clients.size();
    }

    /** Sends bytes to the latest client. */
    void send(byte[] bytes) throws IOException {
        clients.get(clients.size() - 1).getOutputStream().write(bytes);
    }

    @Override
    public void close() throws IOException {
        listener.close();
        disconnect();
    }

    /** Closes the connections of all clients. */
    void disconnect() throws IOException {
        for (Socket client : clients) {
            client.close();
        }
    }
}

package io.jumpmq.bench.suite;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.impl.AMQImpl;
import com.rabbitmq.client.impl.LongStringHelper;
import com.rabbitmq.client.impl.Method;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Map;
import javax.net.SocketFactory;

/**
 * An AMQP 0-9-1 connection with one channel. It has no thread and no heartbeats, so that one process can hold
 * thousands.
 */
final class LightConnection {
    private static final byte[] PROTOCOL_HEADER = {'A', 'M', 'Q', 'P', 0, 0, 9, 1};
    private static final int FRAME_BYTES = 131_072;
    private static final int HEADER_BYTES = 7;
    private static final int CHANNEL = 1;

    /**
     * The handshake timeout, which is the Java client's default. Without it, a client that the listen backlog has
     * dropped could wait for minutes.
     */
    private static final int HANDSHAKE_MILLIS = 10_000;

    private final Socket socket;

    LightConnection(SocketFactory sockets, int port) throws IOException {
        socket = sockets.createSocket();
        try {
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), HANDSHAKE_MILLIS);
            socket.setSoTimeout(HANDSHAKE_MILLIS);
            socket.setTcpNoDelay(true);
            // Close with a reset: sockets in TIME_WAIT would occupy most local ports for a minute.
            socket.setSoLinger(true, 0);
            logIn();
            call(CHANNEL, new AMQImpl.Channel.Open(""), AMQP.Channel.OpenOk.class);
            socket.setSoTimeout(0);
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    private void logIn() throws IOException {
        socket.getOutputStream().write(PROTOCOL_HEADER);
        expect(AMQP.Connection.Start.class);
        Method credentials = new AMQImpl.Connection.StartOk(
                Map.of(), "PLAIN", LongStringHelper.asLongString("\0guest\0guest"), "en_US");
        call(0, credentials, AMQP.Connection.Tune.class);
        send(0, new AMQImpl.Connection.TuneOk(CHANNEL, FRAME_BYTES, 0));
        call(0, new AMQImpl.Connection.Open("/", "", false), AMQP.Connection.OpenOk.class);
    }

    /** Subscribes to a queue that stays empty. */
    void consume(String queue) throws IOException {
        call(CHANNEL, new AMQImpl.Basic.Qos(0, 10, false), AMQP.Basic.QosOk.class);
        call(
                CHANNEL,
                new AMQImpl.Basic.Consume(0, queue, "", false, false, false, false, Map.of()),
                AMQP.Basic.ConsumeOk.class);
    }

    private void call(int channel, Method request, Class<?> answer) throws IOException {
        send(channel, request);
        expect(answer);
    }

    private void send(int channel, Method method) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        method.toFrame(channel).writeTo(new DataOutputStream(bytes));
        bytes.writeTo(socket.getOutputStream());
    }

    /**
     * Reads one frame, and returns its payload. The Java client's frame reader is not used, because its signature
     * differs in the client version that PerfTest depends on.
     */
    private byte[] readPayload() throws IOException {
        DataInputStream in = new DataInputStream(socket.getInputStream());
        byte[] header = new byte[HEADER_BYTES];
        in.readFully(header);
        int size = ByteBuffer.wrap(header).getInt(HEADER_BYTES - Integer.BYTES);
        if (header[0] != AMQP.FRAME_METHOD || size < 0 || size > FRAME_BYTES) {
            throw new IOException("expected a method, but received a frame of type " + header[0] + " and size " + size);
        }
        byte[] payloadAndEnd = new byte[size + 1];
        in.readFully(payloadAndEnd);
        return payloadAndEnd;
    }

    private void expect(Class<?> wanted) throws IOException {
        Method method = AMQImpl.readMethodFrom(new DataInputStream(new ByteArrayInputStream(readPayload())));
        if (!wanted.isInstance(method)) {
            throw new IOException("expected " + wanted.getSimpleName() + ", but received " + method);
        }
    }

    /** Resets the socket, as a client that is killed does. */
    void abort() {
        try {
            socket.close();
        } catch (IOException e) {
            // TLS cannot send its last record to a node that was killed. The socket is closed anyway.
        }
    }
}

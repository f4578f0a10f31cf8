package io.jumpmq.transport.shovel;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.MalformedFrameException;
import com.rabbitmq.client.impl.Frame;
import com.rabbitmq.client.impl.SocketFrameHandler;
import io.jumpmq.value.ShortString;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Reads the frames of an {@link OutgoingConnection}, on its reader thread. It assembles deliveries itself, because the
 * client library would decode their routing keys and properties with losses, would close the connection at a header
 * type that it does not know or at a large message, and cannot skip a body.
 */
final class Frames extends SocketFrameHandler {
    private static final int BASIC_DELIVER = 60 << 16 | 60;

    /** The class id, weight and body size, which precede the properties in a header frame. */
    private static final int HEADER_PREFIX_BYTES = 12;

    /** A header frame may be larger than the connection's frame size, so frames of this size are always read. */
    private static final int MIN_PAYLOAD_LIMIT = 1 << 20;

    /** The client library makes the socket's timeout a quarter of the heartbeat, so this is two heartbeats. */
    private static final int TOLERATED_TIMEOUTS = 8;

    /** Stands in for each frame of a delivery, so that the client library sees that the broker is alive. */
    private static final Frame HEARTBEAT = new Frame(AMQP.FRAME_HEARTBEAT, 0, new byte[0]);

    /** A delivery's method and header. */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    record Head(
            String consumer,
            long tag,
            boolean redelivered,
            String exchange,
            byte[] routingKey,
            byte[] properties,
            long bodyBytes) {}

    /** Receives one channel's deliveries, on the reader thread. */
    interface Receiver {
        /** Whether the body is to be read into memory. Otherwise it is skipped. */
        boolean admits(Head head);

        /** An admitted delivery is complete. */
        void received(Head head, byte[] body);
    }

    private final int payloadLimit;
    private final IntFunction<@Nullable Receiver> receivers;
    private final PatientInput patient = new PatientInput(getInputStream());
    private final DataInputStream input = new DataInputStream(patient);

    /** The incomplete deliveries, by channel number. */
    private final Map<Integer, Assembly> assemblies = new HashMap<>();

    /** @param receivers gives the receiver for a channel number; null makes this class skip the delivery */
    Frames(Socket connected, int maxBodyBytes, IntFunction<@Nullable Receiver> receivers) throws IOException {
        super(connected, null, maxBodyBytes);
        this.payloadLimit = Math.max(maxBodyBytes, MIN_PAYLOAD_LIMIT);
        this.receivers = receivers;
    }

    @Override
    public @Nullable Frame readFrame() throws IOException {
        patient.isWithinFrame = false;
        Frame frame = Frame.readFrom(input, () -> payloadLimit);
        if (frame == null) {
            return null;
        }
        int channel = frame.getChannel();
        byte[] payload = frame.getPayload();
        Assembly assembly = assemblies.get(channel);
        if (frame.getType() == AMQP.FRAME_METHOD && ByteBuffer.wrap(payload).getInt() == BASIC_DELIVER) {
            assemblies.put(channel, new Assembly(receivers.apply(channel), payload));
        } else if (assembly == null || frame.getType() == AMQP.FRAME_METHOD) {
            return frame.getType() == AMQP.FRAME_HEADER ? withoutProperties(frame) : frame;
        } else if (assembly.add(frame)) {
            assemblies.remove(channel);
        }
        return HEARTBEAT;
    }

    /** Removes the properties of a returned message, which the client library may be unable to decode. */
    private static Frame withoutProperties(Frame header) {
        byte[] prefix = Arrays.copyOf(header.getPayload(), HEADER_PREFIX_BYTES);
        return new Frame(AMQP.FRAME_HEADER, header.getChannel(), Arrays.copyOf(prefix, prefix.length + Short.BYTES));
    }

    /** A delivery whose method frame has arrived. */
    private static final class Assembly {
        private final @Nullable Receiver receiver;
        private final byte[] method;
        private @Nullable Head head;

        /** Null if the body is skipped. */
        private @Nullable ByteBuffer body;

        private long missingBytes;

        Assembly(@Nullable Receiver receiver, byte[] method) {
            this.receiver = receiver;
            this.method = method;
        }

        /** Takes a header or body frame, and returns true if it completes the delivery. */
        boolean add(Frame frame) throws MalformedFrameException {
            byte[] payload = frame.getPayload();
            if (frame.getType() != (head == null ? AMQP.FRAME_HEADER : AMQP.FRAME_BODY)) {
                throw new MalformedFrameException("the broker sent an unexpected frame within a delivery");
            }
            Head known = head == null ? head(payload) : head;
            missingBytes = head == null ? known.bodyBytes : missingBytes - payload.length;
            if (missingBytes < 0) {
                throw new MalformedFrameException("the broker sent a body that exceeds its declared size");
            } else if (head == null && receiver != null && receiver.admits(known)) {
                body = ByteBuffer.allocate(Math.toIntExact(missingBytes));
            } else if (body != null) {
                body.put(payload);
            }
            head = known;
            if (missingBytes == 0 && receiver != null && body != null) {
                receiver.received(known, body.array());
            }
            return missingBytes == 0;
        }

        private Head head(byte[] header) {
            ByteBuf arguments = Unpooled.wrappedBuffer(method).skipBytes(Integer.BYTES);
            return new Head(
                    new String(ShortString.readBytes(arguments), UTF_8),
                    arguments.readLong(),
                    (arguments.readByte() & 1) != 0,
                    new String(ShortString.readBytes(arguments), UTF_8),
                    ShortString.readBytes(arguments),
                    Arrays.copyOfRange(header, HEADER_PREFIX_BYTES, header.length),
                    ByteBuffer.wrap(header).getLong(HEADER_PREFIX_BYTES - Long.BYTES));
        }
    }

    /** Tolerates as much silence within a frame as the client library does between frames. */
    private static final class PatientInput extends InputStream {
        private final InputStream socket;
        private final byte[] one = new byte[1];
        private boolean isWithinFrame;

        PatientInput(InputStream socket) {
            this.socket = socket;
        }

        @Override
        public int read() throws IOException {
            return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int read(byte[] bytes, int from, int length) throws IOException {
            for (int timeouts = 0; ; timeouts++) {
                try {
                    int count = socket.read(bytes, from, length);
                    isWithinFrame = true;
                    return count;
                } catch (SocketTimeoutException e) {
                    if (!isWithinFrame || timeouts == TOLERATED_TIMEOUTS) {
                        throw e;
                    }
                }
            }
        }
    }
}

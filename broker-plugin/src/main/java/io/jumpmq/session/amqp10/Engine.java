package io.jumpmq.session.amqp10;

import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntFunction;
import org.apache.qpid.proton.Proton;
import org.apache.qpid.proton.amqp.Binary;
import org.apache.qpid.proton.amqp.Symbol;
import org.apache.qpid.proton.amqp.UnsignedInteger;
import org.apache.qpid.proton.amqp.transport.Begin;
import org.apache.qpid.proton.amqp.transport.Disposition;
import org.apache.qpid.proton.amqp.transport.End;
import org.apache.qpid.proton.amqp.transport.Flow;
import org.apache.qpid.proton.amqp.transport.FrameBody;
import org.apache.qpid.proton.amqp.transport.Role;
import org.apache.qpid.proton.amqp.transport.Transfer;
import org.apache.qpid.proton.codec.ReadableBuffer;
import org.apache.qpid.proton.engine.Collector;
import org.apache.qpid.proton.engine.Connection;
import org.apache.qpid.proton.engine.Event;
import org.apache.qpid.proton.engine.Link;
import org.apache.qpid.proton.engine.Sender;
import org.apache.qpid.proton.engine.impl.TransportImpl;
import org.apache.qpid.proton.framing.TransportFrame;
import org.jspecify.annotations.Nullable;

/**
 * Proton's engine, which keeps the state of a connection and its sessions, links and deliveries. It receives frames
 * already decoded, and writes directly to the connection's output buffer. Proton's own buffers would take twice the
 * maximum frame size for every connection, even an idle one.
 */
final class Engine extends TransportImpl {
    /**
     * Proton begins its output with the protocol header. It is discarded, because the handshake has already sent one.
     */
    private static final int PROTOCOL_HEADER_BYTES = 8;

    /** An empty output buffer for Proton, because frames are written by {@link #writeFrame}. */
    private static final ByteBuffer NOWHERE = ByteBuffer.allocate(0);

    /**
     * The payload that Proton is given with each transfer: none, because the connection passes payloads directly to the
     * link.
     */
    private static final @Nullable Binary NO_PAYLOAD = null;

    private final IntFunction<ByteBuf> output;
    private final int maxLinks;
    private final Connection connection = Proton.connection();
    private final Collector events = Proton.collector();
    private final Dispositions dispositions = new Dispositions((channel, range) -> write(channel, range, null, null));

    /** The sessions, by the outgoing channel that Proton has assigned. */
    private final Map<Integer, SessionFlow> sessions = new HashMap<>();

    /** The same sessions, by the client's channel. A session is entered when its begin is answered. */
    private final @Nullable SessionFlow[] clientSessions;

    /**
     * The client's begin frame that {@link #answerBegin} is answering, and the incoming window to announce in the
     * answer.
     */
    private @Nullable Begin begin;

    private int firstWindow;

    private long written;

    /**
     * Creates an engine that has not received any frames.
     *
     * @param output returns the output buffer, with space for the given number of bytes
     * @param maxFrameBytes the largest frame to accept and to send
     * @param idleMillis the idle time-out to announce to the client
     */
    Engine(IntFunction<ByteBuf> output, int maxFrameBytes, int maxSessions, int maxLinks, int idleMillis) {
        this.output = output;
        this.maxLinks = maxLinks;
        this.clientSessions = new @Nullable SessionFlow[maxSessions];
        setMaxFrameSize(maxFrameBytes);
        setChannelMax(maxSessions - 1);
        setIdleTimeout(2 * idleMillis); // Proton announces half of this value.
        setEmitFlowEventOnSend(false);
        bind(connection);
        connection.collect(events);
        writeInto(ByteBuffer.allocate(PROTOCOL_HEADER_BYTES));
    }

    Connection connection() {
        return connection;
    }

    /** Passes a frame other than a disposition to Proton, which turns it into events. */
    void receive(int channel, FrameBody body) {
        SessionFlow session = clientSessions[channel];
        if (body instanceof Begin asked) {
            begin = asked;
        } else if (session != null && body instanceof Flow flow) {
            session.heard(flow);
        } else if (session != null && body instanceof Transfer) {
            session.received();
        }
        handle(channel, body);
    }

    /**
     * Passes a disposition to Proton. A disposition by which the client settles its own publishes is dropped; the
     * broker still sends their outcomes.
     *
     * @return the delivery with the id 2^32-1, which Proton cannot settle, if the range includes it; otherwise null
     */
    SentDeliveries.@Nullable Top receiveDisposition(int channel, Disposition disposition) {
        SessionFlow session = clientSessions[channel];
        return session == null || disposition.getRole() == Role.SENDER
                ? null
                : session.sent().split(disposition, range -> handle(channel, range));
    }

    private void handle(int channel, FrameBody body) {
        handleFrame(new TransportFrame(channel, body, NO_PAYLOAD));
    }

    /** Answers the begin that was just received. Must be called before the next frame is processed. */
    void answerBegin(int incomingWindow) {
        firstWindow = incomingWindow;
        flush();
    }

    /** Sets how many transfers the client may send on a session; see {@link #announceWindows}. */
    void setIncomingWindow(int clientChannel, int transfers) {
        SessionFlow session = clientSessions[clientChannel];
        if (session != null) {
            session.setIncomingWindow(transfers);
        }
    }

    /** How many more transfers the client accepts on a session. */
    long window(int clientChannel) {
        SessionFlow session = clientSessions[clientChannel];
        return session == null ? 0 : session.window();
    }

    /** The number of transfer frames for a message of this size; it may be one too high. */
    int transfers(int bytes) {
        return 1 + bytes / maxOutputBytes();
    }

    /** The next event, or null if there is none. It is valid until {@link #pop}. */
    @Nullable Event next() {
        return events.peek();
    }

    void pop() {
        events.pop();
    }

    /** Writes all pending frames that flow control allows. */
    void flush() {
        long before;
        do {
            before = written;
            writeInto(NOWHERE);
        } while (written != before);
        dispositions.flush();
    }

    /**
     * Announces the incoming windows that have changed. Must be called after {@link #flush}, whose flow frames may
     * already have announced some.
     */
    void announceWindows() {
        for (SessionFlow session : sessions.values()) {
            if (session.isFlowDue()) {
                write(session.channel(), session.flow(), null, null);
            }
        }
    }

    /**
     * Answers a flow whose echo flag is set. Must be called after the flow has been processed and the output flushed.
     *
     * @param clientChannel the channel on which the flow arrived
     * @param link the flow's link; null if the flow concerns only the session
     */
    void answer(int clientChannel, Flow asked, @Nullable Link link) {
        SessionFlow session = clientSessions[clientChannel];
        if (session != null) {
            write(session.channel(), session.answer(asked, link), null, null);
        }
    }

    /** Writes a {@link SessionFlow#linkState}. Must be called after the output has been flushed. */
    void tellLinkState(int clientChannel, Sender link, int creditEnd, Map<Symbol, Object> properties) {
        SessionFlow session = clientSessions[clientChannel];
        if (session != null) {
            write(session.channel(), session.linkState(link, creditEnd, properties), null, null);
        }
    }

    @Override
    protected void writeFrame(
            int channel, FrameBody body, @Nullable ReadableBuffer payload, @Nullable Runnable tooLarge) {
        written++;
        if (body instanceof Disposition disposition) {
            dispositions.add(channel, disposition);
            return;
        } else if (!(body instanceof Transfer)) {
            dispositions.flush(); // Send dispositions before their link or session ends.
        }
        SessionFlow session = sessions.get(channel);
        if (body instanceof Begin answer) {
            begun(channel, answer);
        } else if (session != null && body instanceof Flow flow) {
            session.announceIn(flow);
        }
        write(channel, body, payload, tooLarge);
        if (body instanceof End) {
            sessions.remove(channel);
            Collections.replaceAll(Arrays.asList(clientSessions), session, null);
        } else if (session != null) {
            session.wrote(body);
        }
    }

    private void begun(int channel, Begin answer) {
        answer.setHandleMax(UnsignedInteger.valueOf(maxLinks - 1));
        answer.setIncomingWindow(UnsignedInteger.valueOf(firstWindow));
        SessionFlow session = new SessionFlow(channel, Objects.requireNonNull(begin), answer);
        sessions.put(channel, session);
        clientSessions[answer.getRemoteChannel().intValue()] = session;
    }

    private void write(int channel, FrameBody body, @Nullable ReadableBuffer payload, @Nullable Runnable tooLarge) {
        FrameCodec.get()
                .write(
                        output.apply(FrameCodec.room(payload, maxOutputBytes())),
                        FrameCodec.AMQP,
                        channel,
                        body,
                        payload,
                        maxOutputBytes(),
                        tooLarge);
    }

    /**
     * The outgoing frame limit: the client's, but at most the broker's own, because a long frame would delay other
     * links.
     */
    private int maxOutputBytes() {
        int remote = getRemoteMaxFrameSize();
        return remote <= 0 ? getMaxFrameSize() : Math.min(remote, getMaxFrameSize());
    }
}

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
import org.apache.qpid.proton.engine.impl.TransportImpl;
import org.apache.qpid.proton.framing.TransportFrame;
import org.jspecify.annotations.Nullable;

/**
 * Proton's engine, which keeps the state of a connection, its sessions, links and deliveries. Frames come to it decoded and leave
 * by the connection's own buffer: proton's buffers would take two of the largest frames for each connection, idle or not.
 */
final class Engine extends TransportImpl {
    /** The header that proton writes first; its connection has said that already. */
    private static final int PROTOCOL_HEADER_BYTES = 8;

    /** Frames go out by {@link #writeFrame}. */
    private static final ByteBuffer NOWHERE = ByteBuffer.allocate(0);

    /** Payloads do not go this way: whoever wants one has it already. */
    private static final @Nullable Binary NO_PAYLOAD = null;

    private final IntFunction<ByteBuf> output;
    private final int maxLinks;
    private final Connection connection = Proton.connection();
    private final Collector events = Proton.collector();
    private final Dispositions dispositions = new Dispositions((channel, range) -> write(channel, range, null, null));

    /** By the channel that proton has given them. */
    private final Map<Integer, SessionFlow> sessions = new HashMap<>();

    /** The same by the channel that the client has given them, from the answer to their begin on. */
    private final @Nullable SessionFlow[] clientSessions;

    /** The begin that {@link #answerBegin} answers, and the incoming window for the answer. */
    private @Nullable Begin begin;

    private int firstWindow;

    private long written;

    /**
     * One whose client has said nothing yet.
     *
     * @param output where to write, with room for so many bytes
     * @param maxFrameBytes the largest frame to take and to send
     * @param idleMillis how long the client may be silent
     */
    Engine(IntFunction<ByteBuf> output, int maxFrameBytes, int maxSessions, int maxLinks, int idleMillis) {
        this.output = output;
        this.maxLinks = maxLinks;
        this.clientSessions = new @Nullable SessionFlow[maxSessions];
        setMaxFrameSize(maxFrameBytes);
        setChannelMax(maxSessions - 1);
        setIdleTimeout(2 * idleMillis); // It announces half of it.
        setEmitFlowEventOnSend(false);
        bind(connection);
        connection.collect(events);
        writeInto(ByteBuffer.allocate(PROTOCOL_HEADER_BYTES));
    }

    Connection connection() {
        return connection;
    }

    /** Takes in what a client says, but for dispositions. What came of it are events. */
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
     * Takes in a disposition. One that settles the client's own messages is dropped: they get their outcome all the same.
     *
     * @return the delivery for which there is no event, if the range includes it; else null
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

    /** Writes the answer to the begin that was just taken in, before the next frame is. */
    void answerBegin(int incomingWindow) {
        firstWindow = incomingWindow;
        flush();
    }

    /** Lets the client send so many transfers on a session; see {@link #announceWindows}. */
    void setIncomingWindow(int clientChannel, int transfers) {
        SessionFlow session = clientSessions[clientChannel];
        if (session != null) {
            session.setIncomingWindow(transfers);
        }
    }

    /** How many transfers the client takes for one of its sessions. */
    long window(int clientChannel) {
        SessionFlow session = clientSessions[clientChannel];
        return session == null ? 0 : session.window();
    }

    /** How many transfers a message of so many bytes takes, or one more. */
    int transfers(int bytes) {
        return 1 + bytes / maxOutputBytes();
    }

    /** The next event; null when there is none. It is good until the next call. */
    @Nullable Event next() {
        return events.peek();
    }

    void pop() {
        events.pop();
    }

    /** Writes all that there is to say and may be said. */
    void flush() {
        long before;
        do {
            before = written;
            writeInto(NOWHERE);
        } while (written != before);
        dispositions.flush();
    }

    /** Announces the incoming windows that have changed. To be called after {@link #flush}, whose flows may have done so. */
    void announceWindows() {
        for (SessionFlow session : sessions.values()) {
            if (session.isFlowDue()) {
                write(session.channel(), session.flow(), null, null);
            }
        }
    }

    /**
     * Answers a flow that asks for one, once it was taken in and all that may be written is.
     *
     * @param clientChannel that it came by
     * @param link that it speaks of; null if it speaks of the session only
     */
    void answer(int clientChannel, Flow asked, @Nullable Link link) {
        SessionFlow session = clientSessions[clientChannel];
        if (session != null) {
            write(session.channel(), session.answer(asked, link), null, null);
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
            dispositions.flush(); // Before anything ends that they speak of.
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

    /** What the client takes, and no more than it may send itself: a long frame would hold up others. */
    private int maxOutputBytes() {
        int remote = getRemoteMaxFrameSize();
        return remote <= 0 ? getMaxFrameSize() : Math.min(remote, getMaxFrameSize());
    }
}

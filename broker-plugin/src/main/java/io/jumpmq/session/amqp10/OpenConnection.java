package io.jumpmq.session.amqp10;

import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.security.Mechanism;
import io.jumpmq.session.Admission;
import io.jumpmq.session.Admitted;
import io.jumpmq.session.ConnectionContext;
import io.jumpmq.session.ConnectionInfo;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.session.Countdown;
import io.jumpmq.session.CurrentDelivery;
import io.jumpmq.session.DeliveryInfo;
import io.jumpmq.session.Departure;
import io.jumpmq.session.amqp10.management.ManagementNode;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import io.jumpmq.value.ShortString;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.qpid.proton.amqp.Symbol;
import org.apache.qpid.proton.amqp.UnsignedInteger;
import org.apache.qpid.proton.amqp.transport.Attach;
import org.apache.qpid.proton.amqp.transport.Begin;
import org.apache.qpid.proton.amqp.transport.Close;
import org.apache.qpid.proton.amqp.transport.Detach;
import org.apache.qpid.proton.amqp.transport.Disposition;
import org.apache.qpid.proton.amqp.transport.End;
import org.apache.qpid.proton.amqp.transport.ErrorCondition;
import org.apache.qpid.proton.amqp.transport.Flow;
import org.apache.qpid.proton.amqp.transport.FrameBody;
import org.apache.qpid.proton.amqp.transport.Open;
import org.apache.qpid.proton.amqp.transport.Transfer;
import org.apache.qpid.proton.engine.Connection;
import org.apache.qpid.proton.engine.Event;
import org.apache.qpid.proton.engine.Link;
import org.apache.qpid.proton.engine.Sender;
import org.apache.qpid.proton.engine.Session;
import org.jspecify.annotations.Nullable;

/**
 * The open state of an AMQP 1.0 connection. It owns the sessions, and passes frames between them, Proton and the
 * socket.
 */
final class OpenConnection extends Admitted implements ManagementNode.Client, ConnectionState {
    /** RabbitMQ's limits of sessions per connection and links per session. */
    static final int MAX_SESSIONS = 64;

    static final int MAX_LINKS = 256;

    /**
     * The server version to announce if the configured one is 3.x, because RabbitMQ's AMQP 1.0 clients refuse versions
     * below 4.
     */
    private static final String COMPATIBLE_VERSION = "4.2.0";

    private static final Symbol[] CAPABILITIES = {Symbol.valueOf("LINK_PAIR_V1_0"), Symbol.valueOf("ANONYMOUS-RELAY")};

    /** The frame limit if frame_max is 0. */
    private static final int MAX_FRAME_BYTES = ConnectionSettings.DEFAULT.frameMaxBytes();

    private final ConnectionMachine machine;
    private final Mechanism mechanism;
    private final Open open;
    private final Engine engine;
    private final int maxFrameBytes;

    /** The sessions, indexed by the client's channel number. */
    private final @Nullable SessionMachine[] sessions = new @Nullable SessionMachine[MAX_SESSIONS];

    private boolean flushDue;

    /** Whether the sessions' incoming windows are reduced because of an alarm. */
    private boolean narrowed;

    /** The channel and payload of the frame that is being processed. */
    private int channel;

    private ByteBuf payload = Unpooled.EMPTY_BUFFER;

    /** The link of the frame that is being processed, if that frame is a flow. */
    private @Nullable Link flowed;

    OpenConnection(ConnectionMachine machine, Mechanism mechanism, Open open, Admission admission) {
        super(machine, admission);
        this.machine = machine;
        this.mechanism = mechanism;
        this.open = open;
        ConnectionSettings settings = context().settings();
        this.maxFrameBytes = settings.frameMaxBytes() == 0 ? MAX_FRAME_BYTES : settings.frameMaxBytes();
        int idleMillis = settings.heartbeatSeconds() * 1000;
        this.engine = new Engine(machine::reserve, maxFrameBytes, MAX_SESSIONS, MAX_LINKS, idleMillis);
        long clientMillis =
                open.getIdleTimeOut() == null ? 0 : open.getIdleTimeOut().longValue();
        machine.agree(2L * idleMillis, clientMillis);

        begin();
    }

    private void begin() {
        engine.receive(0, open);
        Connection connection = engine.connection();
        connection.setContainer(name(context()));
        connection.setOfferedCapabilities(CAPABILITIES);
        connection.setProperties(serverProperties(context()));
        connection.open();
        flush();
        gate().watchAlarms(this::adjustWindows);
    }

    /** The cluster name, used as the container id. */
    static String name(ConnectionContext context) {
        return Objects.requireNonNullElse(context.serverProperties().text("cluster_name"), "");
    }

    /**
     * The properties of the open frame. Clients compare {@code node}, the node's name, with the queue locations that
     * the management node reports.
     */
    static Map<Symbol, Object> serverProperties(ConnectionContext context) {
        Map<Symbol, Object> properties = new HashMap<>();
        context.serverProperties().toMap().forEach((name, value) -> {
            if (!(value instanceof FieldTable)) {
                properties.put(Symbol.valueOf(name), String.valueOf(value));
            }
        });
        properties.merge(
                Symbol.valueOf("version"),
                COMPATIBLE_VERSION,
                (configured, fallback) -> configured.toString().startsWith("3.") ? fallback : configured);
        return properties;
    }

    // Incoming frames.

    @Override
    public boolean take(ByteBuf in) {
        FrameCodec.Frame frame = nextFrame(in);
        if (frame == null) {
            return false;
        } else if (frame.body() instanceof FrameBody body) {
            take(frame.channel(), body, frame.payload());
        } else if (frame.body() != null) {
            throw new AmqpException(ReplyCode.SYNTAX_ERROR, "frame has no performative");
        }
        return machine.isIn(this);
    }

    private FrameCodec.@Nullable Frame nextFrame(ByteBuf in) {
        return FrameCodec.get().read(in, FrameCodec.AMQP, maxFrameBytes);
    }

    private void take(int newChannel, FrameBody body, ByteBuf newPayload) {
        channel = newChannel;
        payload = newPayload;
        if (body instanceof Close close) {
            // Answer the close only after the messages that an alarm holds back are published. The client takes the
            // answer to mean that its pre-settled messages have arrived.
            gate().afterParked(() -> onClose(close));
        } else if (body instanceof Begin begin) {
            requireMayBegin(begin);
            engine.receive(channel, body);
            onEvents();
            engine.answerBegin(gate().isClosed() ? 0 : SessionFlow.UNLIMITED);
            narrowed |= gate().isClosed();
        } else if (!(body instanceof Open)) {
            takeForSession(body);
        } else {
            throw new AmqpException(ReplyCode.NOT_ALLOWED, "the connection is already open");
        }
        flushLater();
    }

    private void onClose(Close close) {
        context().listener().closing("client closed the connection");
        engine.receive(0, close);
        machine.close(Departure.ofClient(context()), this::sayClose);
    }

    private void requireMayBegin(Begin begin) {
        if (channel >= MAX_SESSIONS) {
            throw new AmqpException(
                    ReplyCode.FRAME_ERROR, "channel " + channel + " exceeds channel-max " + (MAX_SESSIONS - 1));
        } else if (sessions[channel] != null) {
            throw new AmqpException(ReplyCode.NOT_ALLOWED, "channel " + channel + " already has a session");
        } else if (begin.getRemoteChannel() != null) {
            throw new AmqpException(
                    ReplyCode.NOT_ALLOWED,
                    "begin names remote-channel " + begin.getRemoteChannel()
                            + ", but the broker began no session on it");
        }
    }

    private void takeForSession(FrameBody body) {
        SessionMachine session = channel < MAX_SESSIONS ? sessions[channel] : null;
        if (session == null) {
            throw new AmqpException(ReplyCode.NOT_ALLOWED, "no session on channel " + channel);
        }
        if (body instanceof Attach || body instanceof Detach || body instanceof End) {
            // Flush first: Proton omits a pending reply once its link or session has closed, and frees a link's name
            // only when its detach is written.
            flush();
        }
        if (session.isOpen() || body instanceof End) {
            session.guard(() -> {
                if (body instanceof Attach attach) {
                    session.requireMayAttach(attach);
                } else if (body instanceof Transfer transfer) {
                    session.requireAttached(transfer.getHandle().longValue());
                } else if (body instanceof Detach detach) {
                    session.freeHandle(detach.getHandle().longValue());
                } else if (body instanceof Flow flow) {
                    if (flow.getHandle() != null) {
                        session.requireAttached(flow.getHandle().longValue());
                    }
                    bound(flow);
                }
                receive(session, body);
            });
            requireSound();
            flowed = null;
            onEvents();
            if (body instanceof Flow flow && flowed instanceof Sender sender) {
                forgiveOverdraft(flow, sender);
                on(sender, link -> link.granted(SessionFlow.creditEnd(flow)));
            }
            session.settled();
            if (body instanceof Flow flow && flow.getEcho()) {
                flush();
                engine.answer(channel, flow, flowed);
            }
        } // If the session has ended, a frame that was still in flight is ignored.
    }

    /** Caps link credit at 2^31-1, because Proton reads larger values as negative. */
    private static void bound(Flow flow) {
        if (flow.getLinkCredit() != null && flow.getLinkCredit().intValue() < 0) {
            flow.setLinkCredit(UnsignedInteger.valueOf(Integer.MAX_VALUE));
        }
    }

    /**
     * Corrects a negative link credit, which arises when a client withdraws credit that deliveries in flight have
     * already used. The credit is raised to 0, because Proton would read a negative number as a huge one.
     */
    private void forgiveOverdraft(Flow flow, Sender link) {
        int credit = link.getCredit() + link.getQueued();
        if (credit < 0) {
            flow.setLinkCredit(UnsignedInteger.valueOf(flow.getLinkCredit().intValue() - credit));
            engine.receive(channel, flow);
            onEvents();
        }
    }

    /** Throws if Proton has failed the whole connection, which it does for some protocol errors. */
    private void requireSound() {
        ErrorCondition condition = engine.getCondition();
        if (condition != null) {
            throw new AmqpException(ReplyCode.NOT_ALLOWED, String.valueOf(condition.getDescription()));
        }
    }

    /** Passes a frame to Proton. An exception from Proton means that the client has violated the protocol. */
    private void receive(SessionMachine session, FrameBody body) {
        if (body instanceof Disposition disposition) {
            SentDeliveries.Top top = engine.receiveDisposition(channel, disposition);
            if (top != null) {
                session.onDisposition(top, disposition);
            }
            return;
        }
        try {
            engine.receive(channel, body);
        } catch (RuntimeException e) {
            throw new AmqpException(
                    ReplyCode.NOT_ALLOWED,
                    "unexpected " + body.getClass().getSimpleName().toLowerCase(Locale.ROOT)
                            + (e.getMessage() == null ? "" : ": " + e.getMessage()));
        }
    }

    private void onEvents() {
        for (Event event = engine.next(); event != null; event = engine.next()) {
            on(event);
            engine.pop();
        }
    }

    private void on(Event event) {
        switch (event.getType()) {
            case SESSION_REMOTE_OPEN -> begin(event.getSession());
            case SESSION_REMOTE_CLOSE -> SessionMachine.of(event.getSession()).onEnd();
            case LINK_REMOTE_OPEN ->
                SessionMachine.of(event.getLink().getSession()).onAttach(event.getLink());
            case LINK_REMOTE_CLOSE -> on(event.getLink(), link -> link.onDetach(true));
            case LINK_REMOTE_DETACH -> on(event.getLink(), link -> link.onDetach(false));
            case LINK_FLOW -> {
                flowed = event.getLink();
                on(flowed, LinkMachine::onFlow);
            }
            case DELIVERY -> on(event.getLink(), link -> link.onDelivery(event.getDelivery(), payload));
            default -> {} // Proton's local events need no handling.
        }
    }

    private static void on(Link link, Consumer<LinkMachine> event) {
        if (link.getContext() instanceof LinkMachine machine) {
            machine.session().guard(machine, () -> event.accept(machine));
        }
    }

    private void begin(Session session) {
        SessionMachine begun = new SessionMachine(channel, session, this);
        sessions[channel] = begun;
        session.open();
        try {
            admission().beginChannel();
            begun.begin();
        } catch (AmqpException e) {
            begun.fail(e);
        }
    }

    /** Stops counting an ended session against the user's channel limit. */
    void ended() {
        admission().endChannel();
    }

    /** Removes a session, which frees its channel number. */
    void remove(SessionMachine session) {
        sessions[session.number()] = null;
    }

    // Outgoing frames.

    /** Schedules a flush of Proton's pending frames for the end of the loop's turn. */
    void flushLater() {
        if (!flushDue) {
            flushDue = true;
            context().loop().atTurnEnd(() -> {
                flushDue = false;
                if (machine.isIn(this)) {
                    machine.guard(this::flush);
                    machine.tellMemory();
                }
            });
        }
    }

    /** Writes all pending frames, and then a {@link SessionFlow#linkState}. */
    void tellLinkState(SessionMachine session, Sender link, int creditEnd, Map<Symbol, Object> properties) {
        flush();
        engine.tellLinkState(session.number(), link, creditEnd, properties);
    }

    /** How many more transfers the client accepts on a session. */
    long window(SessionMachine session) {
        return engine.window(session.number());
    }

    /** See {@link Engine#transfers}. */
    int transfers(int bytes) {
        return engine.transfers(bytes);
    }

    private void flush() {
        boolean closed = gate().isClosed();
        boolean adjusts = closed || narrowed;
        narrowed = closed;
        if (adjusts) {
            for (SessionMachine session : sessions()) {
                engine.setIncomingWindow(
                        session.number(), closed ? session.windowDuringAlarm() : SessionFlow.UNLIMITED);
            }
        }
        writeAll();
        if (adjusts) {
            engine.announceWindows();
        }
    }

    private void writeAll() {
        boolean more;
        do {
            more = false;
            for (SessionMachine session : sessions()) {
                more |= session.writeWaiting();
            }
            engine.flush();
            for (SessionMachine session : sessions()) {
                more |= session.onFlushed();
            }
        } while (more);
    }

    @Override
    public void explain(AmqpException failure) {
        engine.flush();
        engine.connection().setCondition(Conditions.of(failure));
        engine.setCondition(engine.connection().getCondition()); // Or Proton would send pending deliveries first.
        sayClose();
    }

    private void sayClose() {
        engine.connection().close();
        engine.flush();
    }

    // Closing.

    /**
     * Recovers the messages from the frames that were undecoded when the socket closed; only transfers are processed.
     * After a detach or an end, a handle may refer to another link, so that session's later messages are only counted
     * as dropped.
     */
    @Override
    public void onLastBytes(ByteBuf in) {
        gate().stop(admission());
        BitSet changedSessions = new BitSet();
        try {
            for (FrameCodec.Frame frame = nextFrame(in);
                    frame != null && !(frame.body() instanceof Close);
                    frame = nextFrame(in)) {
                if (frame.body() instanceof Detach || frame.body() instanceof End) {
                    changedSessions.set(frame.channel());
                } else if (frame.body() instanceof Transfer transfer) {
                    if (hasOpenSession(frame.channel()) && !changedSessions.get(frame.channel())) {
                        take(frame.channel(), transfer, frame.payload());
                    } else if (!transfer.getMore() && !transfer.getAborted()) {
                        gate().countDropped(1);
                    }
                }
            }
        } catch (AmqpException malformed) {
            context().listener().failed(malformed.replyText());
        }
    }

    private boolean hasOpenSession(int number) {
        SessionMachine session = number < MAX_SESSIONS ? sessions[number] : null;
        return session != null && session.isOpen();
    }

    @Override
    public void release(Departure departure, Runnable then) {
        gate().stop(admission());
        List<SessionMachine> left = sessions();
        Countdown closed = new Countdown(left.size() + 1, () -> releaseConnection(then));
        left.forEach(session -> session.close(departure, closed));
        closed.run();
    }

    private void releaseConnection(Runnable then) {
        admission().leave(outcome -> {
            gate().publishOrphans();
            machine.guard(then);
        });
    }

    // Calls from the sessions and the management API.

    private List<SessionMachine> sessions() {
        List<SessionMachine> all = new ArrayList<>();
        for (SessionMachine session : sessions) {
            if (session != null) {
                all.add(session);
            }
        }
        return all;
    }

    @Override
    public void onTick(long nowMillis) {
        machine.guard(() -> sessions().forEach(session -> session.onTick(nowMillis)));
    }

    @Override
    public Stream<CurrentDelivery> currentDeliveries() {
        return sessions().stream()
                .flatMap(session -> session.links(ConsumingLink.class).stream())
                .flatMap(link -> link.currentDelivery().stream());
    }

    @Override
    public List<DeliveryInfo> unsettled(DeliveryInfo.Selection selection) {
        return sessions().stream()
                .flatMap(session -> session.links(ConsumingLink.class).stream())
                .flatMap(link -> link.unsettled(selection).stream())
                .toList();
    }

    /**
     * Schedules an update of the sessions' incoming windows. While an alarm blocks publishing, the windows are reduced
     * to zero, even if the client has not published yet.
     */
    private void adjustWindows() {
        if (narrowed || gate().isClosed()) {
            flushLater();
        }
    }

    @Override
    public void replaceToken(byte[] token, Runnable accepted) {
        refreshToken(token, ReplyCode.ACCESS_REFUSED, () -> {
            accepted.run();
            sessions().forEach(SessionMachine::recheckPermissions);
        });
    }

    @Override
    public void writeWaiting() {
        flushLater();
    }

    ConnectionMachine machine() {
        return machine;
    }

    /**
     * Suspends decoding, and returns an action that runs {@code then} and resumes decoding. This keeps Proton from
     * seeing a detach or an end before the attach or begin has been answered.
     */
    Runnable awaited(Runnable then) {
        Receiver<Boolean> answer = awaiting(unused -> then.run());
        return () -> answer.receive(true);
    }

    /** Like {@link #awaited}, for a reply that carries a value. */
    <M> Receiver<M> awaiting(Receiver<M> answer) {
        machine.suspend();
        Receiver<M> guarded = guarded(answer);
        return message -> {
            guarded.receive(message);
            machine.resume();
        };
    }

    /** Wraps a callback for replies from other loops, so that an error in the callback closes the connection. */
    <M> Receiver<M> guarded(Receiver<M> receiver) {
        return message -> {
            machine.guard(() -> receiver.receive(message));
            if (isOpen()) {
                flushLater();
            }
        };
    }

    /** The client's properties, converted to text. The connection name defaults to the container id. */
    @Override
    protected FieldTable clientProperties() {
        Map<String, Object> properties = new LinkedHashMap<>();
        properties.put(Handshake.CONNECTION_NAME, open.getContainerId());
        if (open.getProperties() != null) {
            for (Object name : open.getProperties().keySet()) {
                if (ShortString.fits(name.toString())) {
                    properties.put(
                            name.toString(), String.valueOf(open.getProperties().get(name)));
                }
            }
        }
        return FieldTable.of(properties);
    }

    private boolean isBlocked() {
        return gate().isClosed()
                && sessions().stream()
                        .anyMatch(
                                session -> !session.links(PublishingLink.class).isEmpty());
    }

    @Override
    public ConnectionInfo describe(ConnectionInfo.Socket socket) {
        return new ConnectionInfo(
                context().id(),
                "AMQP 1-0",
                admission().user().name(),
                admission().vhost().name(),
                mechanism.name(),
                clientProperties(),
                maxFrameBytes,
                MAX_SESSIONS,
                machine.heartbeatSeconds(),
                machine.connectedAtMillis(),
                isBlocked() ? ConnectionInfo.State.BLOCKED : gate().state(),
                socket,
                sessions().stream().map(SessionMachine::describe).toList());
    }
}

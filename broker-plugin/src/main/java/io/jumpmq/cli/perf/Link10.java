package io.jumpmq.cli.perf;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.session.amqp10.Amqp10;
import io.jumpmq.session.amqp10.FrameCodec;
import io.jumpmq.value.AmqpException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.Closeable;
import java.io.IOException;
import org.apache.qpid.proton.amqp.Binary;
import org.apache.qpid.proton.amqp.Symbol;
import org.apache.qpid.proton.amqp.UnsignedInteger;
import org.apache.qpid.proton.amqp.messaging.Source;
import org.apache.qpid.proton.amqp.messaging.Target;
import org.apache.qpid.proton.amqp.security.SaslCode;
import org.apache.qpid.proton.amqp.security.SaslInit;
import org.apache.qpid.proton.amqp.security.SaslOutcome;
import org.apache.qpid.proton.amqp.transport.Attach;
import org.apache.qpid.proton.amqp.transport.Begin;
import org.apache.qpid.proton.amqp.transport.Close;
import org.apache.qpid.proton.amqp.transport.Detach;
import org.apache.qpid.proton.amqp.transport.End;
import org.apache.qpid.proton.amqp.transport.ErrorCondition;
import org.apache.qpid.proton.amqp.transport.Open;
import org.apache.qpid.proton.amqp.transport.Role;
import org.apache.qpid.proton.amqp.transport.SenderSettleMode;
import org.jspecify.annotations.Nullable;

/** A blocking AMQP 1.0 connection with one session and one link. One thread may write while another reads. */
final class Link10 implements Closeable {
    private static final int MAX_FRAME_BYTES = 1 << 20;

    private final Wire wire;

    private Link10(Wire wire) {
        this.wire = wire;
    }

    /**
     * Connects, logs in and begins a session.
     *
     * @throws IOException if the broker is unreachable or refuses the connection
     */
    static Link10 open(io.jumpmq.cli.perf.Target target) throws IOException {
        return Wire.open(target, wire -> {
            Link10 link = new Link10(wire);
            link.shakeHands(target);
            return link;
        });
    }

    private void shakeHands(io.jumpmq.cli.perf.Target target) throws IOException {
        ByteBuf out = Unpooled.buffer().writeLong(Amqp10.SASL_HEADER);
        SaslInit init = new SaslInit();
        init.setMechanism(Symbol.valueOf("PLAIN"));
        init.setInitialResponse(new Binary(("\0" + target.user() + "\0" + target.password()).getBytes(UTF_8)));
        FrameCodec.get().write(out, FrameCodec.SASL, 0, init);
        wire.write(out);
        header();
        SaslOutcome outcome = await(FrameCodec.SASL, SaslOutcome.class);
        if (outcome.getCode() != SaslCode.OK) {
            throw new IOException("login refused for user '" + target.user() + "'; check the credentials in --uri");
        }
        out.writeLong(Amqp10.HEADER);
        Open open = new Open();
        open.setContainerId("jumpmq perf");
        open.setHostname("vhost:" + target.vhost());
        open.setMaxFrameSize(UnsignedInteger.valueOf(MAX_FRAME_BYTES));
        FrameCodec.get().write(out, FrameCodec.AMQP, 0, open);
        Begin begin = new Begin();
        begin.setNextOutgoingId(UnsignedInteger.ZERO);
        begin.setIncomingWindow(UnsignedInteger.valueOf(Integer.MAX_VALUE));
        begin.setOutgoingWindow(UnsignedInteger.valueOf(Integer.MAX_VALUE));
        FrameCodec.get().write(out, FrameCodec.AMQP, 0, begin);
        wire.write(out);
        header();
        await(FrameCodec.AMQP, Begin.class);
    }

    private void header() throws IOException {
        while (wire.in.readableBytes() < Long.BYTES) {
            wire.read();
        }
        wire.in.skipBytes(Long.BYTES);
    }

    /** Attaches the link, and waits for the broker's attach. */
    void attach(Role role, @Nullable String from, @Nullable String to, boolean settled) throws IOException {
        Attach attach = new Attach();
        attach.setName("perf");
        attach.setHandle(UnsignedInteger.ZERO);
        attach.setRole(role);
        attach.setSndSettleMode(settled ? SenderSettleMode.SETTLED : SenderSettleMode.UNSETTLED);
        attach.setInitialDeliveryCount(role == Role.SENDER ? UnsignedInteger.ZERO : null);
        Source source = new Source();
        source.setAddress(from);
        attach.setSource(source);
        Target target = new Target();
        target.setAddress(to);
        attach.setTarget(target);
        send(attach);
        await(FrameCodec.AMQP, Attach.class);
    }

    void send(Object performative) throws IOException {
        ByteBuf out = Unpooled.buffer();
        FrameCodec.get().write(out, FrameCodec.AMQP, 0, performative);
        wire.write(out);
    }

    void write(ByteBuf out) throws IOException {
        wire.write(out);
    }

    private <B> B await(int type, Class<B> body) throws IOException {
        while (true) {
            FrameCodec.Frame frame = next(type);
            if (frame == null) {
                wire.read();
            } else if (body.isInstance(frame.body())) {
                return body.cast(frame.body());
            }
        }
    }

    /** Receives the frames that {@link #receive} has read. */
    interface Receiver {
        void frame(Object body, ByteBuf payload);

        /** Called after all frames of one socket read. */
        void pause() throws IOException;
    }

    /** Passes frames to the receiver as they arrive, until the socket is closed. */
    void receive(Receiver receiver) throws IOException {
        try {
            while (true) {
                FrameCodec.Frame frame = next(FrameCodec.AMQP);
                if (frame == null) {
                    receiver.pause();
                    wire.read();
                } else if (frame.body() != null) {
                    receiver.frame(frame.body(), frame.payload());
                }
            }
        } catch (java.nio.channels.ClosedChannelException e) {
            // This process has closed the socket.
        }
    }

    /**
     * The next complete frame, or null. Throws if the broker ends the link, the session or the connection with an
     * error.
     */
    private FrameCodec.@Nullable Frame next(int type) throws IOException {
        try {
            FrameCodec.Frame frame = FrameCodec.get().read(wire.in, type, MAX_FRAME_BYTES);
            if (frame != null) {
                refuse(frame.body());
            }
            return frame;
        } catch (AmqpException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private static void refuse(@Nullable Object body) throws IOException {
        ErrorCondition error = body instanceof Close close
                ? close.getError()
                : body instanceof End end ? end.getError() : body instanceof Detach detach ? detach.getError() : null;
        if (error != null) {
            throw new IOException("broker error: " + error.getCondition() + " - " + error.getDescription());
        }
    }

    @Override
    public void close() throws IOException {
        wire.close();
    }
}

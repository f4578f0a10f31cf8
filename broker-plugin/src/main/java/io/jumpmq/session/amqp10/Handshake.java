package io.jumpmq.session.amqp10;

import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.security.Mechanism;
import io.jumpmq.security.Principal;
import io.jumpmq.session.Admission;
import io.jumpmq.session.Login;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import io.netty.buffer.ByteBuf;
import java.util.Map;
import org.apache.qpid.proton.amqp.Binary;
import org.apache.qpid.proton.amqp.Symbol;
import org.apache.qpid.proton.amqp.UnsignedInteger;
import org.apache.qpid.proton.amqp.security.SaslChallenge;
import org.apache.qpid.proton.amqp.security.SaslCode;
import org.apache.qpid.proton.amqp.security.SaslInit;
import org.apache.qpid.proton.amqp.security.SaslMechanisms;
import org.apache.qpid.proton.amqp.security.SaslOutcome;
import org.apache.qpid.proton.amqp.security.SaslResponse;
import org.apache.qpid.proton.amqp.transport.AmqpError;
import org.apache.qpid.proton.amqp.transport.Close;
import org.apache.qpid.proton.amqp.transport.Open;
import org.jspecify.annotations.Nullable;

/**
 * The states of the opening handshake: SASL, the AMQP header, and the open frame with the limits and virtual host. Each
 * state carries the results of the earlier ones.
 */
sealed interface Handshake extends ConnectionState {
    /**
     * The largest frame that is accepted until the connection is open, as in RabbitMQ. SASL frames get additional space
     * for a token if OAuth 2 is enabled.
     */
    int MAX_BYTES = 8192;

    /** The frame size that every peer must accept (part 2, section 2.7.1). */
    int MIN_BYTES = 512;

    /** The shortest idle time-out that a client may request. The broker cannot reliably send heartbeats more often. */
    int MIN_IDLE_MILLIS = 1000;

    /** The property in which RabbitMQ's clients send the connection name. */
    String CONNECTION_NAME = "connection_name";

    /** The prefix that marks the hostname field of the open frame as the name of a virtual host. */
    String VHOST = "vhost:";

    /**
     * The property by which an open frame announces that a close frame follows at once. Qpid's clients then report the
     * close as a failure to connect.
     */
    Symbol ESTABLISHMENT_FAILED = Symbol.valueOf("amqp:connection-establishment-failed");

    @Override
    default boolean isHandshake() {
        return true;
    }

    /** The broker has offered its SASL mechanisms, and the client has not authenticated yet. */
    final class AwaitingLogin implements Handshake, Login.Answer {
        private final ConnectionMachine machine;
        private final Login login;

        /** The mechanism that the client chose without an initial response, and for which it was sent a challenge. */
        private @Nullable Mechanism asked;

        AwaitingLogin(ConnectionMachine machine) {
            this.machine = machine;
            this.login = new Login(machine, this, this);
        }

        void begin() {
            machine.reserve(Long.BYTES).writeLong(Amqp10.SASL_HEADER);
            SaslMechanisms offer = new SaslMechanisms();
            offer.setSaslServerMechanisms(Login.offeredTo(machine.context()).stream()
                    .map(mechanism -> Symbol.valueOf(mechanism.name()))
                    .toArray(Symbol[]::new));
            send(offer);
        }

        private void send(Object body) {
            FrameCodec.get().write(machine.reserve(MAX_BYTES / 64), FrameCodec.SASL, 0, body);
        }

        @Override
        public boolean take(ByteBuf in) {
            FrameCodec.Frame frame =
                    FrameCodec.get().read(in, FrameCodec.SASL, Login.maxFrameBytes(machine.context(), MAX_BYTES));
            if (frame == null) {
                return false;
            }
            if (asked == null && frame.body() instanceof SaslInit init) {
                onInit(init);
            } else if (asked != null && frame.body() instanceof SaslResponse response) {
                login.attempt(asked, response.getResponse().getArray());
            } else {
                throw new AmqpException(ReplyCode.COMMAND_INVALID, "unexpected frame during SASL authentication");
            }
            return true;
        }

        private void onInit(SaslInit init) {
            Mechanism mechanism = login.chosen(String.valueOf(init.getMechanism()));
            Binary response = init.getInitialResponse();
            if (mechanism == null) {
                return;
            } else if (response == null && mechanism.wantsResponse()) {
                asked = mechanism;
                SaslChallenge challenge = new SaslChallenge();
                challenge.setChallenge(new Binary(new byte[0]));
                send(challenge);
            } else {
                login.attempt(mechanism, response == null ? new byte[0] : response.getArray());
            }
        }

        @Override
        public void admitted(Principal user, Mechanism mechanism) {
            tell(SaslCode.OK);
            machine.become(new AwaitingHeader(machine, user, mechanism));
        }

        @Override
        public void refused(String mechanism) {
            tell(SaslCode.AUTH);
            machine.close();
        }

        private void tell(SaslCode code) {
            SaslOutcome outcome = new SaslOutcome();
            outcome.setCode(code);
            send(outcome);
        }
    }

    /** The client has logged in, and must now send the AMQP protocol header. */
    record AwaitingHeader(ConnectionMachine machine, Principal user, Mechanism mechanism) implements Handshake {
        @Override
        public boolean take(ByteBuf in) {
            if (in.readableBytes() < Long.BYTES) {
                return false;
            }
            long header = in.readLong();
            machine.reserve(Long.BYTES).writeLong(Amqp10.HEADER);
            if (header != Amqp10.HEADER) {
                machine.context().listener().failed("expected the AMQP 1.0 protocol header after SASL authentication");
                machine.close();
                return false;
            }
            machine.become(new AwaitingOpen(machine, user, mechanism));
            return true;
        }
    }

    /** The client must now send the open frame, which has its limits and virtual host. */
    record AwaitingOpen(ConnectionMachine machine, Principal user, Mechanism mechanism) implements Handshake {
        @Override
        public boolean take(ByteBuf in) {
            FrameCodec.Frame frame = FrameCodec.get().read(in, FrameCodec.AMQP, MAX_BYTES);
            if (frame == null) {
                return false;
            } else if (frame.body() instanceof Open open) {
                openOrRefuse(open);
                return true;
            }
            throw new AmqpException(ReplyCode.NOT_ALLOWED, "the first frame of a connection must be open");
        }

        private void openOrRefuse(Open open) {
            try {
                open(open);
            } catch (AmqpException refusal) {
                if (!isRabbitMqClient(open)) {
                    throw refusal;
                }
                machine.context().listener().failed(refusal.replyText());
                machine.close();
            }
        }

        /**
         * Whether the client is one of RabbitMQ's libraries. They treat any open frame as success, so a refusal must
         * close the socket without sending one.
         */
        private static boolean isRabbitMqClient(Open open) {
            return open.getProperties() != null
                    && "RabbitMQ".equals(open.getProperties().get(Symbol.valueOf("product")));
        }

        private void open(Open open) {
            if (open.getMaxFrameSize().longValue() < MIN_BYTES) {
                throw new ConditionException(
                        AmqpError.FRAME_SIZE_TOO_SMALL,
                        "max-frame-size " + open.getMaxFrameSize() + " is below the minimum of " + MIN_BYTES);
            }
            UnsignedInteger idleMillis = open.getIdleTimeOut();
            if (idleMillis != null && idleMillis.intValue() != 0 && idleMillis.longValue() < MIN_IDLE_MILLIS) {
                throw new AmqpException(
                        ReplyCode.NOT_ALLOWED,
                        "idle-time-out " + idleMillis + " ms is below the minimum of " + MIN_IDLE_MILLIS);
            }
            String name = clientName(open);
            if (name != null) {
                machine.context().listener().named(name);
            }
            VirtualHost vhost = vhost(open.getHostname());
            Admission admission = Admission.enter(machine, user, vhost, ReplyCode.ACCESS_REFUSED);
            machine.become(new OpenConnection(machine, mechanism, open, admission));
            machine.context().listener().opened(user.name(), admission.vhost().name());
        }

        private static @Nullable String clientName(Open open) {
            Object name =
                    open.getProperties() == null ? null : open.getProperties().get(Symbol.valueOf(CONNECTION_NAME));
            return name == null ? open.getContainerId() : name.toString();
        }

        /** The virtual host named in the hostname field, or else the default one. */
        private VirtualHost vhost(@Nullable String hostname) {
            String name = hostname != null && hostname.startsWith(VHOST) ? hostname.substring(VHOST.length()) : "/";
            VirtualHost vhost = machine.context().broker().catalog().vhost(name);
            if (vhost == null) {
                throw new AmqpException(ReplyCode.NOT_FOUND, "vhost " + name + " not found");
            }
            return vhost;
        }

        @Override
        public void explain(AmqpException failure) {
            Open open = new Open();
            open.setContainerId(OpenConnection.name(machine.context()));
            Map<Symbol, Object> properties = OpenConnection.serverProperties(machine.context());
            properties.put(ESTABLISHMENT_FAILED, true);
            open.setProperties(properties);
            Close close = new Close();
            close.setError(Conditions.of(failure));
            FrameCodec.get().write(machine.reserve(MAX_BYTES), FrameCodec.AMQP, 0, open);
            FrameCodec.get().write(machine.reserve(MAX_BYTES), FrameCodec.AMQP, 0, close);
        }
    }
}

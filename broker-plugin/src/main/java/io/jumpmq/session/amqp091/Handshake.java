package io.jumpmq.session.amqp091;

import io.jumpmq.amqp.FrameReader;
import io.jumpmq.amqp.Method;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.security.Mechanism;
import io.jumpmq.security.Principal;
import io.jumpmq.session.Admission;
import io.jumpmq.session.ConnectionInfo;
import io.jumpmq.session.ConnectionSettings;
import io.jumpmq.session.Login;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;

/**
 * The states of the opening handshake: login, tuning and the choice of a virtual host. Each state carries the results
 * of the earlier ones.
 */
sealed interface Handshake extends ConnectionState {
    ConnectionMachine machine();

    @Override
    default boolean isHandshake() {
        return true;
    }

    /**
     * The client's properties and login mechanism. The properties stay encoded, because they live as long as the
     * connection and are rarely read.
     */
    record Client(FieldTable properties, String mechanism) {
        public Client {
            properties = properties.undecoded();
        }

        @Override
        public FieldTable properties() {
            return properties.undecoded(); // A copy, so that the decoded entries are not retained.
        }

        /**
         * Whether the client expects basic.qos without the global flag to apply to running consumers, as the
         * specification says. Celery's libraries assume that of every server whose product name is not RabbitMQ. Other
         * clients expect RabbitMQ's rule: the limit applies only to later consumers.
         */
        boolean expectsImmediateQos() {
            return isPyAmqp();
        }

        boolean isPyAmqp() {
            return "py-amqp".equals(String.valueOf(properties().get("product")));
        }

        boolean wants(String capability) {
            return properties().get("capabilities") instanceof FieldTable capabilities
                    && Boolean.TRUE.equals(capabilities.get(capability));
        }
    }

    /** The negotiated limits; 0 means no limit. */
    record Tuning(int frameMax, int channelMax) {}

    /** The broker has sent connection.start, and waits for connection.start-ok. */
    record AwaitingStartOk(ConnectionMachine machine) implements Handshake {
        @Override
        public boolean owesGoodbye() {
            return false;
        }

        @Override
        public void onMethod(Method method) {
            Method.ConnectionStartOk startOk = expected(Method.ConnectionStartOk.class, method);
            Client client = new Client(startOk.clientProperties(), startOk.mechanism());
            String clientName = ConnectionInfo.clientName(client.properties());
            if (clientName != null) {
                machine.context().listener().named(clientName);
            }
            Login login = new Login(machine, this, new Answer(machine, client));
            Mechanism mechanism = login.chosen(client.mechanism());
            if (mechanism != null) {
                login.attempt(mechanism, startOk.response());
            }
        }
    }

    /** Sends the result of the login to the client. */
    record Answer(ConnectionMachine machine, Client client) implements Login.Answer {
        @Override
        public void admitted(Principal user, Mechanism mechanism) {
            ConnectionSettings settings = machine.context().settings();
            machine.send(
                    0,
                    new Method.ConnectionTune(
                            settings.channelMax(), settings.frameMaxBytes(), settings.heartbeatSeconds()));
            machine.become(new AwaitingTuneOk(machine, client, user));
        }

        @Override
        public void refused(String mechanism) {
            if (client.wants("authentication_failure_close")) {
                String text = ReplyCode.ACCESS_REFUSED.text("Login was refused using authentication mechanism "
                        + mechanism + ". For details see the broker logfile.");
                machine.send(0, new Method.ConnectionClose(ReplyCode.ACCESS_REFUSED.code(), text, 0, 0));
            }
            machine.close();
        }
    }

    /** The client has logged in, and the broker has sent connection.tune. */
    record AwaitingTuneOk(ConnectionMachine machine, Client client, Principal user) implements Handshake {
        @Override
        public void onMethod(Method method) {
            Method.ConnectionTuneOk tuneOk = expected(Method.ConnectionTuneOk.class, method);
            ConnectionSettings settings = machine.context().settings();
            int frameMax = (int) negotiated("frame_max", tuneOk.frameMax(), settings.frameMaxBytes());
            if (frameMax != 0 && frameMax < ConnectionSettings.FRAME_MIN_BYTES) {
                throw new AmqpException(
                        ReplyCode.NOT_ALLOWED,
                        "negotiated frame_max = " + frameMax + " is lower than the minimum allowed value ("
                                + ConnectionSettings.FRAME_MIN_BYTES + ")");
            }
            int channelMax = (int) negotiated("channel_max", tuneOk.channelMax(), settings.channelMax());
            machine.tune(frameMax == 0 ? largestFrame() : frameMax, tuneOk.heartbeat() * 1000L);
            machine.become(new AwaitingOpen(machine, client, user, new Tuning(frameMax, channelMax)));
        }

        /**
         * The frame limit if none was negotiated: large enough for a whole message, or an argument table of that size.
         */
        private int largestFrame() {
            return (int) Math.max(
                    ConnectionSettings.DEFAULT.frameMaxBytes(), machine.largestMessage() + FrameReader.OVERHEAD);
        }

        /** Returns the client's value, which must not exceed the broker's; 0 means no limit. */
        private static long negotiated(String name, long chosen, long offered) {
            if (offered != 0 && (chosen == 0 || chosen > offered)) {
                throw new AmqpException(
                        ReplyCode.NOT_ALLOWED,
                        "negotiated " + name + " = " + chosen + " is higher than the maximum allowed value (" + offered
                                + ")");
            }
            return chosen;
        }
    }

    /** Tuning is complete, and the client must now name a virtual host. */
    record AwaitingOpen(ConnectionMachine machine, Client client, Principal user, Tuning tuning) implements Handshake {
        @Override
        public void onMethod(Method method) {
            Method.ConnectionOpen open = expected(Method.ConnectionOpen.class, method);
            VirtualHost vhost = machine.context().broker().catalog().vhost(open.virtualHost());
            if (vhost == null) {
                throw new AmqpException(ReplyCode.NOT_ALLOWED, "vhost " + open.virtualHost() + " not found");
            }
            Admission admission = Admission.enter(machine, user, vhost, ReplyCode.NOT_ALLOWED);
            machine.become(new OpenConnection(machine, client, tuning, admission));
            machine.send(0, new Method.ConnectionOpenOk());
            machine.context().listener().opened(user.name(), vhost.name());
        }
    }

    private static <M extends Method> M expected(Class<M> type, Method method) {
        if (!type.isInstance(method)) {
            throw new AmqpException(
                    ReplyCode.COMMAND_INVALID, "unexpected method in connection state: " + method.dottedName());
        }
        return type.cast(method);
    }
}

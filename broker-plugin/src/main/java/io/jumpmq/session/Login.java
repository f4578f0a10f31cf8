package io.jumpmq.session;

import io.jumpmq.metrics.NodeCounters;
import io.jumpmq.security.Authenticator;
import io.jumpmq.security.Mechanism;
import io.jumpmq.security.Principal;
import io.jumpmq.security.Token;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Authenticates a client by SASL, in either protocol. */
public final class Login {
    /**
     * How long a refusal is delayed for a client with too many failed logins. RabbitMQ delays every refusal by this
     * long.
     */
    public static final long THROTTLED_MILLIS = 3_000;

    private final PacedConnection<?> connection;
    private final Stage step;
    private final Answer answer;

    /** Sends the result of the login to the client. */
    public interface Answer {
        /** The client has authenticated as this user. */
        void admitted(Principal user, Mechanism mechanism);

        /** The login was refused. The reason goes only to the log, not to the client. */
        void refused(String mechanism);
    }

    /**
     * Creates a login attempt. {@code step} is the connection's state during the login. If the connection leaves that
     * state first, for example by closing, {@code answer} is not called.
     */
    public Login(PacedConnection<?> connection, Stage step, Answer answer) {
        this.connection = connection;
        this.step = step;
        this.answer = answer;
    }

    /** The mechanisms that are offered to this client. */
    public static List<Mechanism> offeredTo(ConnectionContext context) {
        return context.authenticator().offeredTo(context.peer());
    }

    /**
     * The largest frame to accept before the login: the protocol's usual limit, plus space for a token if OAuth 2 is
     * enabled.
     */
    public static int maxFrameBytes(ConnectionContext context, int usual) {
        return context.authenticator().acceptsTokens() ? usual + Token.MAX_BYTES : usual;
    }

    /** Returns the mechanism that the client has named. If it was not offered, refuses the login and returns null. */
    public @Nullable Mechanism chosen(String name) {
        for (Mechanism offered : offeredTo(connection.context())) {
            if (offered.name().equals(name)) {
                return offered;
            }
        }
        refuse("mechanism " + name + " was not offered", name);
        return null;
    }

    /** Checks the client's SASL response. */
    public void attempt(Mechanism mechanism, byte[] response) {
        ConnectionContext context = connection.context();
        connection.await(
                context.authenticator().authenticate(mechanism, response, context.peer()),
                outcome -> conclude(mechanism, outcome));
    }

    private void conclude(Mechanism mechanism, Authenticator.Outcome outcome) {
        NodeCounters events = connection.context().broker().counters().events();
        events.count(NodeCounters.Event.AMQP_LOGIN);
        if (outcome.user() != null) {
            answer.admitted(outcome.user(), mechanism);
            return;
        }
        events.count(NodeCounters.Event.AMQP_LOGIN_REFUSED);
        if (outcome.throttled()) {
            refuseLater(outcome.reason(), mechanism.name());
        } else {
            refuse(outcome.reason(), mechanism.name());
        }
    }

    /** Delays the refusal, which slows down password guessing. */
    private void refuseLater(String reason, String mechanism) {
        connection.suspend();
        connection
                .context()
                .loop()
                .schedule(
                        () -> {
                            if (connection.isIn(step)) {
                                refuse(reason, mechanism);
                            }
                            connection.resume();
                        },
                        THROTTLED_MILLIS);
    }

    private void refuse(String reason, String mechanism) {
        connection.context().listener().failed("login refused: " + reason);
        answer.refused(mechanism);
    }
}

package io.jumpmq.session;

import io.jumpmq.metrics.NodeCounters;
import io.jumpmq.security.Authenticator;
import io.jumpmq.security.Mechanism;
import io.jumpmq.security.Principal;
import io.jumpmq.security.Token;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Finds out who a client is, in any protocol that has SASL. */
public final class Login {
    /** How long who has failed too often waits for the next refusal; RabbitMQ lets everybody wait so long. */
    public static final long THROTTLED_MILLIS = 3_000;

    private final PacedConnection<?> connection;
    private final Stage step;
    private final Answer answer;

    /** What the client is told. */
    public interface Answer {
        /** Who it is. */
        void admitted(Principal user, Mechanism mechanism);

        /** That it was refused; the log was told why, and nobody else is. */
        void refused(String mechanism);
    }

    /** Of a connection that stays in this state until the client has its answer. */
    public Login(PacedConnection<?> connection, Stage step, Answer answer) {
        this.connection = connection;
        this.step = step;
        this.answer = answer;
    }

    /** By which mechanisms it may try. */
    public static List<Mechanism> offeredTo(ConnectionContext context) {
        return context.authenticator().offeredTo(context.peer());
    }

    /** The largest frame before a login: the protocol's own limit, unless the frame may carry a token. */
    public static int maxFrameBytes(ConnectionContext context, int usual) {
        return context.authenticator().acceptsTokens() ? usual + Token.MAX_BYTES : usual;
    }

    /** The mechanism that the client has named; null, and an answer, when it was not offered. */
    public @Nullable Mechanism chosen(String name) {
        for (Mechanism offered : offeredTo(connection.context())) {
            if (offered.name().equals(name)) {
                return offered;
            }
        }
        refuse("mechanism " + name + " was not offered", name);
        return null;
    }

    /** Looks at its response. */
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

    /** Has a guesser wait: the next guess comes no sooner. */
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

package io.jumpmq.cli.common;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.ShutdownSignalException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.security.GeneralSecurityException;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** The AMQP URI of a broker: opens connections, and explains their failures without showing the password. */
public final class AmqpEndpoint {
    public static final String DEFAULT_URI = "amqp://guest:guest@localhost:5672";

    /** The default of the option {@code --uri}, for its help. */
    public static final String DEFAULTS = "Default: JUMPMQ_AMQP_URI, else " + DEFAULT_URI;

    private final ConnectionFactory factory = new ConnectionFactory();
    private final String address;

    public AmqpEndpoint(String uri) {
        address = uri.replaceFirst("//.*@", "//");
        factory.setAutomaticRecoveryEnabled(false);
        factory.setConnectionTimeout(HandshakeTimeout.DEFAULT_MILLIS);
        try {
            factory.setUri(uri);
        } catch (URISyntaxException | GeneralSecurityException | RuntimeException e) {
            throw new UsageException("--uri must be an AMQP URI such as " + DEFAULT_URI);
        }
        int timeout = factory.getConnectionTimeout();
        factory.setHandshakeTimeout(timeout > 0 ? timeout : HandshakeTimeout.DEFAULT_MILLIS);
    }

    /** The URI that the user has given, by the option {@code --uri} or else by the environment. */
    public static Optional<String> givenUri(@Nullable String option) {
        return Optional.ofNullable(option)
                .or(() -> Optional.ofNullable(System.getenv("JUMPMQ_AMQP_URI")).filter(uri -> !uri.isEmpty()));
    }

    /** Opens a connection with this client-provided name. */
    public Connection connect(String name) throws IOException {
        try {
            return factory.newConnection(name);
        } catch (TimeoutException e) {
            throw handshakeTimeout();
        } catch (IOException e) {
            // The client has two timers for the handshake, and either can expire first.
            if (rootCause(e) instanceof SocketTimeoutException) {
                throw handshakeTimeout();
            }
            throw e;
        }
    }

    private RefusedException handshakeTimeout() {
        return new RefusedException("cannot connect to " + address + ": " + HandshakeTimeout.EXPLANATION);
    }

    /** Builds the error to report when connecting to the broker, or a later request, has failed. */
    public RefusedException explain(Exception failure) {
        Throwable cause = rootCause(failure);
        if (cause instanceof ConnectException) {
            return new RefusedException(
                    "cannot connect to " + address + ": connection refused; start the broker, or check --uri");
        } else if (cause instanceof UnknownHostException) {
            return new RefusedException("unknown host '" + factory.getHost() + "'; check --uri");
        } else if (cause instanceof TimeoutException) {
            return new RefusedException(
                    address + ": timed out waiting for the broker; check its log, and its memory and disk alarms");
        } else if (cause instanceof ShutdownSignalException signal) {
            if (signal.getReason() instanceof AMQP.Channel.Close close) {
                return new RefusedException(address + ": " + close.getReplyText());
            } else if (signal.getReason() instanceof AMQP.Connection.Close close) {
                return new RefusedException(address + ": " + close.getReplyText());
            }
        }
        String reason = cause.getMessage() == null ? "the connection was closed" : cause.getMessage();
        return new RefusedException(address + ": " + reason + " (check --uri and the broker's log)");
    }

    private static Throwable rootCause(Throwable failure) {
        Throwable cause = failure;
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause;
    }

    /** The URI without credentials. */
    @Override
    public String toString() {
        return address;
    }
}

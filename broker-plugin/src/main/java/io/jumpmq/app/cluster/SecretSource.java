package io.jumpmq.app.cluster;

import io.jumpmq.cluster.link.ClusterSecret;
import io.jumpmq.config.ClusterOptions;
import io.jumpmq.config.Settings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Where a node gets the cluster's secret: from its own setting or variable, or else from RabbitMQ's Erlang cookie. */
record SecretSource(Settings settings, Map<String, String> environment) {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.cluster");
    private static final int SAFE_LENGTH = 16;

    /** Whether JumpMQ's own setting or variable is set. A cookie alone does not make a node a member of a cluster. */
    boolean isSet() {
        return settings.isSet(ClusterOptions.SECRET_FILE) || environment.containsKey(ClusterOptions.SECRET_VARIABLE);
    }

    /**
     * Reads the secret; empty if there is none.
     *
     * @param discovery decides whether this is the first node, which creates a missing secret file; null means that it
     *     is not
     * @throws IllegalArgumentException if the secret cannot be read
     */
    Optional<ClusterSecret> read(@Nullable Discovery discovery) {
        Optional<ClusterSecret> secret = isSet() ? Optional.of(own(discovery)) : cookie();
        if (secret.isPresent() && secret.get().length() < SAFE_LENGTH) {
            LOG.warn(
                    "The cluster secret is short: an eavesdropper could find it by brute force. Use {} random characters or more",
                    SAFE_LENGTH);
        }
        return secret;
    }

    private ClusterSecret own(@Nullable Discovery discovery) {
        String text = environment.get(ClusterOptions.SECRET_VARIABLE);
        if (text == null) {
            Path file = Path.of(settings.get(ClusterOptions.SECRET_FILE));
            return new SecretFile(file)
                    .read(Files.notExists(file)
                            && discovery != null
                            && discovery.lookUp().isFirst());
        } else if (settings.isSet(ClusterOptions.SECRET_FILE)) {
            throw new IllegalArgumentException(
                    "both " + ClusterOptions.SECRET_VARIABLE + " and cluster.secret_file are set: remove one of them");
        }
        return ClusterSecret.of(text);
    }

    private Optional<ClusterSecret> cookie() {
        return ClusterOptions.COOKIE_VARIABLES.stream()
                .filter(environment::containsKey)
                .findFirst()
                .map(variable -> ClusterSecret.of(environment.getOrDefault(variable, "")))
                .or(() -> Optional.ofNullable(environment.get("RABBITMQ_ERL_COOKIE_FILE"))
                        .map(file -> new SecretFile(Path.of(file)).read(false)))
                .or(this::cookieFile);
    }

    /**
     * The secret from the Erlang cookie file. That file is used only if peer discovery is configured with RabbitMQ's
     * {@code cluster_formation} settings.
     */
    private Optional<ClusterSecret> cookieFile() {
        String home = environment.get("HOME");
        boolean isRabbitMqs = settings.isSet(ClusterOptions.DISCOVERY) || settings.isSet(ClusterOptions.NODES);
        Path file = Path.of(String.valueOf(home), ".erlang.cookie");
        if (home == null || !isRabbitMqs || !Files.exists(file)) {
            return Optional.empty();
        }
        LOG.info("Using {} as the cluster secret, because cluster.secret_file is not set", file);
        return Optional.of(new SecretFile(file).read(false));
    }
}

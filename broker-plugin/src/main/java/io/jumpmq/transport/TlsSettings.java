package io.jumpmq.transport;

import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The files and handshake rules of a {@link Tls}.
 *
 * @param certificates the node's own chain, in PEM format
 * @param key its private key, in PEM format
 * @param password decrypts the key, if that is encrypted
 * @param authorities the CAs that peers are verified against, in PEM format; null for Java's default CAs
 * @param depth the most intermediate certificates in a peer's chain
 * @param partialChain whether a listed certificate is trusted even if its root CA is not listed, or if it is a peer's
 *     own self-signed certificate
 */
public record TlsSettings(
        Path certificates,
        Path key,
        String password,
        @Nullable Path authorities,
        ClientCertificate clients,
        CipherSuites suites,
        int depth,
        boolean partialChain) {
    /** The default limit of intermediate certificates, as in RabbitMQ. */
    public static final int DEFAULT_DEPTH = 10;

    /**
     * Creates settings with {@code partialChain} on: a listed CA is trusted even if its root CA is not listed, as is
     * usual in Java.
     */
    public TlsSettings(
            Path certificates,
            Path key,
            String password,
            @Nullable Path authorities,
            ClientCertificate clients,
            CipherSuites suites,
            int depth) {
        this(certificates, key, password, authorities, clients, suites, depth, true);
    }

    /** Whether a server asks its clients for a certificate. */
    public enum ClientCertificate {
        NOT_REQUESTED,
        OPTIONAL,
        REQUIRED;

        /** Maps the settings {@code verify = verify_peer} and {@code fail_if_no_peer_cert} to a mode. */
        public static ClientCertificate of(boolean verify, boolean require) {
            if (!verify) {
                return NOT_REQUESTED;
            }
            return require ? REQUIRED : OPTIONAL;
        }
    }

    /**
     * Reads the files.
     *
     * @throws FileSystemException naming the file that cannot be used
     */
    public Tls load() throws FileSystemException {
        return Tls.load(this);
    }

    List<Path> files() {
        return Stream.concat(Stream.of(certificates, key), Stream.ofNullable(authorities))
                .toList();
    }

    /** Leaves the password out. */
    @Override
    public String toString() {
        return files().toString();
    }
}

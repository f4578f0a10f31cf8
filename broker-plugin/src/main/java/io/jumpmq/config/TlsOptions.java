package io.jumpmq.config;

import java.util.List;
import java.util.stream.Stream;

/**
 * The TLS settings of one kind of listener.
 *
 * @param certificates the file with the server's chain
 * @param key the file with its private key
 * @param authorities the file with the CAs that client certificates are verified against
 * @param verify whether client certificates are verified
 * @param require whether clients must present a certificate
 * @param renegotiation whether clients may renegotiate
 */
public record TlsOptions(
        Option<String> certificates,
        Option<String> key,
        Option<String> authorities,
        Option<String> verify,
        Option<Boolean> require,
        Option<Boolean> renegotiation,
        TlsTuning tuning) {
    private static final String VERIFY = "verify_peer";

    /** Declares the options under a prefix, with RabbitMQ's key names. */
    static TlsOptions under(String prefix) {
        return new TlsOptions(
                file(prefix + ".certfile", "The server certificate chain, in PEM format."),
                file(prefix + ".keyfile", "The private key of the server certificate, in PEM format."),
                file(
                        prefix + ".cacertfile",
                        "The CA certificates used to verify client certificates and to complete the server's chain, "
                                + "in PEM format. Required with verify_peer."),
                new Option<>(
                        prefix + ".verify",
                        Kind.choice("verify_none", VERIFY),
                        "verify_none",
                        "Whether client certificates are verified."),
                new Option<>(
                        prefix + ".fail_if_no_peer_cert",
                        Kind.truth(),
                        true,
                        "Whether clients without a certificate are rejected. Applies only with verify_peer."),
                new Option<>(
                        prefix + ".client_renegotiation",
                        Kind.truth(),
                        true,
                        "Whether TLS 1.2 clients may renegotiate. With false, all listeners of the node refuse that."),
                TlsTuning.under(prefix, false));
    }

    private static Option<String> file(String key, String meaning) {
        return new Option<>(key, Kind.text("a file path"), null, meaning);
    }

    List<Option<?>> all() {
        return Stream.concat(
                        Stream.of(certificates, key, authorities, verify, require, renegotiation),
                        tuning.all().stream())
                .toList();
    }

    /** The options that name a file. */
    public List<Option<String>> files() {
        return List.of(certificates, key, authorities);
    }

    /** Whether clients' certificates are checked. */
    public boolean verifies(Settings settings) {
        return settings.get(verify).equals(VERIFY);
    }
}

package io.jumpmq.config;

import java.util.List;

/** The TLS settings that listeners and inter-node links have in common, apart from their files. */
public record TlsTuning(
        String prefix,
        Option<String> password,
        Option<String> versions,
        Option<String> ciphers,
        Option<Integer> depth,
        Option<Boolean> partialChain) {
    static TlsTuning under(String prefix, boolean partialChain) {
        return new TlsTuning(
                prefix,
                new Option<>(
                        prefix + ".password",
                        Kind.textOrEmpty("a password"),
                        null,
                        "The password of an encrypted private key."),
                new Option<>(
                        prefix + ".versions.*",
                        Kind.choice("tlsv1.3", "tlsv1.2", "tlsv1.1", "tlsv1", "sslv3"),
                        null,
                        "The TLS versions to offer. Default: tlsv1.3 and tlsv1.2. Older ones are skipped with a warning."),
                new Option<>(
                        prefix + ".ciphers.*",
                        Kind.text("an OpenSSL or IANA cipher suite name"),
                        null,
                        "The cipher suites to offer, numbered in order of preference. Default: Java's."),
                new Option<>(
                        prefix + ".depth",
                        Kind.wholeNumber(0, 255),
                        10,
                        "The maximum number of intermediate certificates between a peer's certificate and the"
                                + " root CA."),
                new Option<>(
                        prefix + ".partial_chain",
                        Kind.truth(),
                        partialChain,
                        "Whether cacertfile may list a CA without its root, or a peer's self-signed certificate."));
    }

    List<Option<?>> all() {
        return List.of(password, versions, ciphers, depth, partialChain);
    }
}

package io.jumpmq.transport;

import io.netty.handler.ssl.CipherSuiteConverter;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;

/**
 * The TLS versions and cipher suites that a listener offers, by Java's names.
 *
 * @param ciphers in order of preference; empty: Java's defaults
 */
public record CipherSuites(List<String> versions, List<String> ciphers) {
    private static final String TLS_13 = "TLSv1.3";
    private static final String TLS_12 = "TLSv1.2";

    static final CipherSuites DEFAULT = new CipherSuites(List.of(TLS_13, TLS_12), List.of());

    /**
     * Reads RabbitMQ's names. Lists written for Erlang often include entries that Java lacks: those are skipped with a
     * warning.
     *
     * @param versions such as {@code tlsv1.3}; empty: 1.2 and 1.3
     * @param ciphers by their OpenSSL or IANA names
     * @throws IllegalArgumentException when no handshake could succeed
     */
    public static CipherSuites of(List<String> versions, List<String> ciphers, Consumer<String> warnings) {
        List<String> protocols = versions.isEmpty() ? DEFAULT.versions : protocols(versions, warnings);
        if (ciphers.isEmpty()) {
            return new CipherSuites(protocols, List.of());
        }
        List<String> suites = suites(ciphers, warnings);
        List<String> usable = protocols.stream()
                .filter(protocol -> suites.stream().map(CipherSuites::protocol).anyMatch(protocol::equals))
                .toList();
        if (usable.isEmpty()) {
            throw new IllegalArgumentException("none of the listed ciphers is available for "
                    + String.join(" or ", protocols) + ": add one that is, or remove the list");
        }
        if (usable.size() < protocols.size()) {
            warnings.accept("only " + usable.get(0) + " is offered, because all listed ciphers belong to it");
        }
        return new CipherSuites(usable, suites);
    }

    private static List<String> protocols(List<String> versions, Consumer<String> warnings) {
        List<String> protocols = DEFAULT.versions.stream()
                .filter(protocol -> versions.stream().anyMatch(protocol::equalsIgnoreCase))
                .toList();
        if (protocols.isEmpty()) {
            throw new IllegalArgumentException("versions before TLS 1.2 are not supported: add tlsv1.2 or tlsv1.3");
        }
        if (versions.stream().distinct().count() > protocols.size()) {
            warnings.accept("versions before TLS 1.2 are not supported, and are not offered");
        }
        return protocols;
    }

    private static List<String> suites(List<String> ciphers, Consumer<String> warnings) {
        List<String> available = List.of(available().getCipherSuites());
        List<String> suites = new ArrayList<>();
        List<String> skipped = new ArrayList<>();
        for (String cipher : ciphers) {
            String suite = available.contains(cipher) ? cipher : CipherSuiteConverter.toJava(cipher, "TLS");
            if (suite != null && available.contains(suite)) {
                suites.add(suite);
            } else {
                skipped.add(cipher);
            }
        }
        if (!skipped.isEmpty()) {
            warnings.accept("skipping ciphers that this Java does not provide: " + String.join(", ", skipped));
        }
        return suites.stream().distinct().toList();
    }

    private static SSLParameters available() {
        try {
            return SSLContext.getDefault().getSupportedSSLParameters();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this Java has no TLS", e);
        }
    }

    /** The TLS version to which a cipher suite belongs. The name of a TLS 1.3 suite has no key exchange part. */
    private static String protocol(String suite) {
        return suite.contains("_WITH_") ? TLS_12 : TLS_13;
    }

    SSLParameters parameters() {
        SSLParameters parameters = new SSLParameters(
                ciphers.isEmpty() ? null : ciphers.toArray(String[]::new), versions.toArray(String[]::new));
        parameters.setUseCipherSuitesOrder(true);
        return parameters;
    }
}

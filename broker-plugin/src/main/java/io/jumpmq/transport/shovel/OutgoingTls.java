package io.jumpmq.transport.shovel;

import io.jumpmq.broker.catalog.ShovelUri;
import io.jumpmq.transport.ClientTls;
import io.jumpmq.transport.TlsSettings;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/** Starts TLS on a shovel's connection, as the parameters of its URI ask. */
final class OutgoingTls {
    /** The type of a subject alternative name that is a DNS name (RFC 5280, 4.2.1.6). */
    private static final Integer DNS_NAME = 2;

    private OutgoingTls() {}

    static Socket secure(Socket plain, ShovelUri uri) throws IOException {
        boolean verifies = !"verify_none".equals(uri.options().get("verify"));
        String givenName = uri.options().get("server_name_indication");
        boolean isNameless = "disable".equals(givenName);
        String name = (givenName == null || isNameless ? uri.host() : givenName).replaceFirst("\\.$", "");
        boolean checksName = verifies && !isNameless;
        boolean isValidName = isValidServerName(name);
        // Java checks IPv6 addresses too, but neither sends nor checks a name such as rabbit_1.
        boolean javaChecksName = checksName && (isValidName || name.contains(":"));
        SSLSocket secured = (SSLSocket)
                context(verifies, uri.options()).getSocketFactory().createSocket(plain, name, uri.port(), true);
        SSLParameters parameters = secured.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm(javaChecksName ? "HTTPS" : null);
        if (givenName != null) {
            parameters.setServerNames(isNameless || !isValidName ? List.of() : List.of(new SNIHostName(name)));
        }
        secured.setSSLParameters(parameters);
        secured.startHandshake();
        if (checksName && !javaChecksName) {
            requireName((X509Certificate) secured.getSession().getPeerCertificates()[0], name);
        }
        return secured;
    }

    private static SSLContext context(boolean verifies, Map<String, String> options) throws IOException {
        String depth = options.get("depth");
        String certificate = options.get("certfile");
        return ClientTls.context(
                verifies,
                path(options.get("cacertfile")),
                depth == null ? TlsSettings.DEFAULT_DEPTH : Integer.parseInt(depth),
                path(certificate),
                path(options.containsKey("keyfile") ? options.get("keyfile") : certificate),
                options.getOrDefault("password", ""));
    }

    private static @Nullable Path path(@Nullable String name) {
        return name == null ? null : Path.of(name);
    }

    private static boolean isValidServerName(String name) {
        try {
            var unused = new SNIHostName(name);
            return true;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /** Requires a DNS name in the certificate that equals {@code name}, or has {@code *} for its first label. */
    private static void requireName(X509Certificate certificate, String name) throws IOException {
        String wildcard = name.matches("[^.]+\\.[^.]+\\..+") ? name.replaceFirst("[^.]+", "*") : name;
        Collection<List<?>> alternatives;
        try {
            alternatives = certificate.getSubjectAlternativeNames();
        } catch (CertificateParsingException e) {
            throw new SSLPeerUnverifiedException("the names in the server's certificate are malformed: " + e);
        }
        if (alternatives == null
                || alternatives.stream()
                        .filter(alternative -> DNS_NAME.equals(alternative.get(0)))
                        .map(alternative -> String.valueOf(alternative.get(1)))
                        .noneMatch(listed -> listed.equalsIgnoreCase(name) || listed.equalsIgnoreCase(wildcard))) {
            throw new SSLPeerUnverifiedException("the server's certificate has no DNS name that matches " + name);
        }
    }
}

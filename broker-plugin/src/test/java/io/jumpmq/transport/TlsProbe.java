package io.jumpmq.transport;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.jumpmq.testing.Timeouts;
import java.io.IOException;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;

/**
 * Checks whether a local TLS listener accepts a client. It sends an HTTP request, which works for both kinds of
 * listener: an AMQP listener answers it with its protocol header.
 */
public final class TlsProbe {
    private TlsProbe() {}

    /**
     * Connects and returns the TLS session, or empty if either side refuses. Under TLS 1.3 a client learns of a refusal
     * only when it reads.
     */
    public static Optional<SSLSession> connect(SSLContext client, int port, String version) throws IOException {
        try (SSLSocket socket = (SSLSocket) client.getSocketFactory().createSocket("localhost", port)) {
            socket.setSoTimeout(Timeouts.MILLIS);
            socket.setEnabledProtocols(new String[] {version});
            try {
                socket.getOutputStream().write("GET /none HTTP/1.0\r\n\r\n".getBytes(US_ASCII));
                return socket.getInputStream().read() < 0 ? Optional.empty() : Optional.of(socket.getSession());
            } catch (IOException e) {
                return Optional.empty();
            }
        }
    }
}

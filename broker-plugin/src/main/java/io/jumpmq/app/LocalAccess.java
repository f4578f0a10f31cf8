package io.jumpmq.app;

import io.jumpmq.cli.http.LocalLogin;
import io.jumpmq.cli.http.LocalLoginFiles;
import io.jumpmq.management.ManagementServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets CLI commands on this machine use the HTTP API without a user name and password (a {@link LocalLogin}). At each
 * start it creates a secret and opens a loopback port that accepts it. It writes both to files that the commands read.
 */
final class LocalAccess implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.management");
    private static final int SECRET_BYTES = 32;

    private final LocalLoginFiles files;
    private final LocalLogin login;
    private final Set<Path> published = new HashSet<>();

    @SuppressWarnings("AddressSelection") // A fixed address works whether a command's JVM prefers IPv4 or IPv6.
    LocalAccess(ManagementServer server, String prefix, LocalLoginFiles files) throws IOException {
        byte[] random = new byte[SECRET_BYTES];
        new SecureRandom().nextBytes(random);
        String secret = HexFormat.of().formatHex(random);
        int port = server.listenForSecret(new InetSocketAddress(LocalLogin.HOST, 0), secret);
        this.files = files;
        this.login = new LocalLogin(ProcessHandle.current().pid(), port, prefix, secret);
    }

    /**
     * Writes the login files for a management listener, unless this object has written them already or the listener's
     * port is not chosen yet.
     */
    void publish(Listener listener) {
        if (listener.address().getPort() == 0) {
            return;
        }
        for (Path file : files.files(listener.protocol(), listener.address())) {
            try {
                if (published.add(file)) {
                    login.write(file);
                }
            } catch (IOException e) {
                LOG.warn(
                        "Cannot write {} ({}), so local health checks need a user. Set {} to a writable directory",
                        file,
                        e.toString(),
                        LocalLoginFiles.VARIABLE);
            }
        }
    }

    @Override
    public void close() {
        for (Path file : published) {
            try {
                Files.deleteIfExists(file);
            } catch (IOException e) {
                // Harmless: the file's secret is no longer valid.
                LOG.debug("Cannot delete {}: {}", file, e.toString());
            }
        }
    }
}

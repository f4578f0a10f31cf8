package io.jumpmq.app;

import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports readiness to a systemd unit of {@code Type=notify}. */
final class Systemd {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");

    private Systemd() {}

    /**
     * Sends the notification with systemd's own tool, since Java has no Unix datagram sockets. The unit needs {@code
     * NotifyAccess=all}.
     */
    static void notifyReady() {
        if (System.getenv("NOTIFY_SOCKET") == null) {
            return;
        }
        try {
            new ProcessBuilder("systemd-notify", "--ready").inheritIO().start();
        } catch (IOException e) {
            LOG.warn("Cannot notify systemd that the node is ready: {}", e.getMessage());
        }
    }
}

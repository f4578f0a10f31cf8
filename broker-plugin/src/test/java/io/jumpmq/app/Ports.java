package io.jumpmq.app;

import java.io.IOException;
import java.net.ServerSocket;

/**
 * Ports for servers that start later, or restart. They lie outside the system's range for outgoing connections, and
 * each parallel test process has its own range, so nothing takes a port while its server is down.
 */
public final class Ports {
    private static final int RANGE = 1_000;
    private static final int FIRST = 20_000 + Integer.getInteger("test.fork", 0) % 12 * RANGE;

    private static int next = (int) (ProcessHandle.current().pid() % RANGE);

    private Ports() {}

    /** A free port, a different one on each call. */
    public static synchronized int free() {
        for (int tried = 0; tried < RANGE; tried++) {
            try (ServerSocket socket = new ServerSocket(FIRST + next++ % RANGE)) {
                return socket.getLocalPort();
            } catch (IOException e) {
                // The port is taken; try the next one.
            }
        }
        throw new IllegalStateException("no port is free from " + FIRST + " on");
    }
}

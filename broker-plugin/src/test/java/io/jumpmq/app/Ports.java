package io.jumpmq.app;

import java.io.IOException;
import java.net.ServerSocket;

/**
 * Ports for servers that start later, or again. None is among those that systems give to outgoing connections, and test processes
 * that run side by side have a range each: so nobody takes one while its server is down.
 */
public final class Ports {
    private static final int RANGE = 1_000;
    private static final int FIRST = 20_000 + Integer.getInteger("test.fork", 0) % 12 * RANGE;

    private static int next = (int) (ProcessHandle.current().pid() % RANGE);

    private Ports() {}

    /** Another one each time. */
    public static synchronized int free() {
        for (int tried = 0; tried < RANGE; tried++) {
            try (ServerSocket socket = new ServerSocket(FIRST + next++ % RANGE)) {
                return socket.getLocalPort();
            } catch (IOException e) {
                // The next one.
            }
        }
        throw new IllegalStateException("no port is free from " + FIRST + " on");
    }
}

package io.jumpmq.cli.common;

import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Finds the host name from which a node's default name is built. */
public final class HostName {
    private static final Path OF_KERNEL = Path.of("/proc/sys/kernel/hostname");

    private HostName() {}

    /**
     * This machine's host name. It is read from the kernel if possible, because a lookup can take long where DNS is not
     * set up.
     */
    public static String ofThisMachine() {
        try {
            return Files.readString(OF_KERNEL).strip();
        } catch (IOException e) {
            return lookUp();
        }
    }

    private static String lookUp() {
        try {
            return InetAddress.getLocalHost().getHostName();
        } catch (UnknownHostException e) {
            return "localhost";
        }
    }
}

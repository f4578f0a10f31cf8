package io.jumpmq.gossip;

/** Where a member receives datagrams. This package only compares addresses; the caller resolves the host. */
public record Address(String host, int port) {
    static final int MAX_HOST_BYTES = 255;
    static final int MAX_PORT = 65_535;

    /** @throws IllegalArgumentException if the host is too long or the port is out of range */
    public Address {
        FrameWriter.requireFits("host", host, MAX_HOST_BYTES);
        if (port < 0 || port > MAX_PORT) {
            throw new IllegalArgumentException("port " + port + " is not between 0 and " + MAX_PORT);
        }
    }

    @Override
    public String toString() {
        return host + ":" + port;
    }
}

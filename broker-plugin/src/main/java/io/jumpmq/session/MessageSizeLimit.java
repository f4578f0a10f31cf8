package io.jumpmq.session;

/**
 * The largest message that a connection accepts: the lower of two limits.
 *
 * @param configuredBytes {@code max_message_size}
 * @param memoryBytes the most input that one connection may buffer, which depends on the heap size
 */
public record MessageSizeLimit(long configuredBytes, long memoryBytes) {
    public long bytes() {
        return Math.min(configuredBytes, memoryBytes);
    }

    /**
     * The error text for a message that is too large.
     *
     * @param size the message's size, as an unsigned number
     * @param name what the protocol calls the configured limit
     */
    public String refusal(long size, String name) {
        String start = "message size " + Long.toUnsignedString(size) + " is larger than ";
        return memoryBytes >= configuredBytes
                ? start + name + " " + configuredBytes
                : start + "max size " + memoryBytes + ", to which this node's heap lowers max_message_size "
                        + configuredBytes + "; raise the heap (-Xmx)";
    }
}

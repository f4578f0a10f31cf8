package io.jumpmq.ring;

/** The input is not a valid snapshot of a ring, or not a valid encoded {@link Assignment}. */
public final class RingFormatException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int offset;

    RingFormatException(int offset, String problem) {
        super("not a ring snapshot: " + problem + " at offset " + offset);
        this.offset = offset;
    }

    /** The zero-based offset of the error in the input. */
    public int offset() {
        return offset;
    }
}

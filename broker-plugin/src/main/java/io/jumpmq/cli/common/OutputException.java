package io.jumpmq.cli.common;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Pipe;
import java.util.Objects;

/** A write to standard output has failed. */
public final class OutputException extends UncheckedIOException {
    private static final long serialVersionUID = 1L;

    public OutputException(IOException cause) {
        super(cause.getMessage(), cause);
    }

    /**
     * Whether the reader has closed the pipe, as {@code head} does. Java gives no error number, and the message depends
     * on the locale, so this method compares it with the message from a pipe that it breaks itself.
     */
    public boolean isClosedPipe() {
        try {
            Pipe pipe = Pipe.open();
            try (Pipe.SinkChannel sink = pipe.sink()) {
                pipe.source().close();
                sink.write(ByteBuffer.allocate(1));
            }
            return false;
        } catch (IOException brokenPipe) {
            return Objects.equals(brokenPipe.getMessage(), getMessage());
        }
    }
}

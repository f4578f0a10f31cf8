package io.jumpmq.cli.common;

import java.io.IOException;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * A stream that repeats its first failure on every later call. The last flush therefore fails if any output was lost,
 * even if the writer ignored the failure, as a {@link java.io.PrintWriter} does.
 */
final class FailFastOutputStream extends OutputStream {
    private final OutputStream target;
    private volatile @Nullable IOException failure;

    private interface Operation {
        void run() throws IOException;
    }

    FailFastOutputStream(OutputStream target) {
        this.target = target;
    }

    @Override
    public void write(int value) throws IOException {
        attempt(() -> target.write(value));
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        attempt(() -> target.write(bytes, offset, length));
    }

    @Override
    public void flush() throws IOException {
        attempt(target::flush);
    }

    private void attempt(Operation operation) throws IOException {
        IOException earlier = failure;
        if (earlier != null) {
            throw earlier;
        }
        try {
            operation.run();
        } catch (IOException e) {
            failure = e;
            throw e;
        }
    }
}

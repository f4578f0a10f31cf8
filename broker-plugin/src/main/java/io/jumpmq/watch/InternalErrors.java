package io.jumpmq.watch;

import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the bugs among failures that are otherwise expected. A socket or a future reports a reset, a timeout or a refusal
 * in the same way as a {@link NullPointerException}. Code that reduces such a failure to a text, or ignores it, first
 * calls {@link #logIfInternal}.
 */
public final class InternalErrors {
    private static final Logger LOG = LoggerFactory.getLogger("jumpmq.server");

    /** What faulty code throws. {@link IllegalArgumentException} is missing, because it refuses bad input. */
    private static final List<Class<? extends Throwable>> SIGNS_OF_BUGS = List.of(
            ArithmeticException.class,
            ArrayStoreException.class,
            ClassCastException.class,
            ConcurrentModificationException.class,
            Error.class,
            IllegalStateException.class,
            IndexOutOfBoundsException.class,
            NegativeArraySizeException.class,
            NoSuchElementException.class,
            NullPointerException.class,
            UnsupportedOperationException.class);

    private InternalErrors() {}

    /**
     * Logs a failure with its stack if it shows a bug, and otherwise does nothing.
     *
     * @param activity what has failed, such as "reading from a client"
     */
    public static void logIfInternal(String activity, @Nullable Throwable failure) {
        if (failure != null && isInternal(failure)) {
            LOG.error(
                    "Internal error: {} failed, and JumpMQ keeps running. Please report this bug.", activity, failure);
        }
    }

    /** As {@link #logIfInternal}, for a future that continues with a substitute for its result. Returns that substitute. */
    public static <T> T orElse(String activity, @Nullable Throwable failure, T substitute) {
        logIfInternal(activity, failure);
        return substitute;
    }

    /**
     * A plain {@link IllegalStateException} counts only by its cause, because JumpMQ and MicroRaft also use it for a request
     * that comes at the wrong time. The cause of a library's own exception, such as a decoder's, is an effect of bad input.
     */
    private static boolean isInternal(Throwable failure) {
        if (failure instanceof CompletionException
                || failure instanceof ExecutionException
                || failure.getClass() == IllegalStateException.class) {
            Throwable cause = failure.getCause();
            return cause != null && isInternal(cause);
        } else if (failure instanceof CancellationException || failure instanceof OutOfMemoryError) {
            return false;
        }
        return SIGNS_OF_BUGS.stream().anyMatch(type -> type.isInstance(failure));
    }
}

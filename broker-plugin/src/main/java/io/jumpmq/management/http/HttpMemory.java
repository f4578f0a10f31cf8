package io.jumpmq.management.http;

import io.jumpmq.security.Principal;
import io.jumpmq.security.User;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A memory budget that the requests of one HTTP server share. A request reserves memory before it uses it. One user who
 * is not an administrator gets three quarters at most, so that others are still served. Thread-safe.
 */
public final class HttpMemory {
    private static final String TOO_MUCH_AT_ONCE = "too_much_at_once";
    private static final String TOO_LARGE = "too_large_for_heap";
    private static final String ADVICE =
            "ask for less (a list takes page=1&page_size=100, and columns=name,state or other fields), or give the broker a larger heap";

    private final long fullCapacity;
    private final LongSupplier roomBytes;
    private final boolean isForWork;
    private final Map<String, Long> usedByUser = new HashMap<>();
    private long used;

    HttpMemory(long bytes) {
        this(bytes, false);
    }

    HttpMemory(long bytes, boolean isForWork) {
        this(bytes, isForWork, () -> Long.MAX_VALUE);
    }

    private HttpMemory(long bytes, boolean isForWork, LongSupplier roomBytes) {
        this.fullCapacity = bytes;
        this.roomBytes = roomBytes;
        this.isForWork = isForWork;
    }

    /** The budget for request bodies and responses while they are transferred. */
    public static HttpMemory forTransfers() {
        return new HttpMemory(Runtime.getRuntime().maxMemory() / 8);
    }

    /** The budget for what requests build while they run: parsed bodies, lists and previews. */
    public static HttpMemory forWork() {
        return new HttpMemory(Runtime.getRuntime().maxMemory() / 4, true);
    }

    /** A budget like this one that also stays within three quarters of what the node's objects leave of the heap. */
    public HttpMemory within(LongSupplier room) {
        return new HttpMemory(fullCapacity, isForWork, room);
    }

    private long capacity() {
        return Math.min(fullCapacity, roomBytes.getAsLong() / 4 * 3);
    }

    /** Whether a response's {@code error} says that a reservation was refused. */
    public static boolean isRefusal(String error) {
        return error.equals(TOO_MUCH_AT_ONCE) || error.equals(TOO_LARGE);
    }

    /** An empty reservation; {@code user} is null before a login. */
    public Reservation reservation(@Nullable Principal user) {
        return new Reservation(user == null || user.tags().contains(User.ADMINISTRATOR) ? null : user.name());
    }

    /** The memory that one request holds. */
    public final class Reservation implements AutoCloseable {
        /** The user whose share this counts against; null if only the total capacity limits it. */
        private final @Nullable String user;

        private long bytes;

        private Reservation(@Nullable String user) {
            this.user = user;
        }

        /** The most that the request may reserve now, if it runs alone. */
        public long limitBytes() {
            return user == null ? capacity() : capacity() / 4 * 3;
        }

        /**
         * Reserves more bytes.
         *
         * @throws HttpError 503 while memory is short; in the {@link HttpMemory#forWork} budget, 413 if the request
         *     would exceed the limit even if it ran alone
         */
        public void add(long more) {
            long capacity = capacity();
            long limit = limitBytes();
            synchronized (HttpMemory.this) {
                if (isForWork && bytes + more > limit) {
                    throw new HttpError(
                            413,
                            TOO_LARGE,
                            String.format(
                                    Locale.ROOT,
                                    "this request needs more than its limit of %,d bytes of memory: %s",
                                    limit,
                                    ADVICE));
                } else if (used + more > capacity
                        || (user != null && usedByUser.getOrDefault(user, 0L) + more > limit)) {
                    throw new HttpError(
                            503,
                            TOO_MUCH_AT_ONCE,
                            "the memory limit for in-flight HTTP requests is reached: retry later, " + ADVICE);
                }
                count(more);
            }
        }

        /** Releases all reserved bytes. The reservation may be used again. */
        @Override
        public void close() {
            synchronized (HttpMemory.this) {
                count(-bytes);
            }
        }

        private void count(long change) {
            bytes += change;
            used += change;
            if (user != null && usedByUser.merge(user, change, Long::sum) == 0) {
                usedByUser.remove(user);
            }
        }
    }
}

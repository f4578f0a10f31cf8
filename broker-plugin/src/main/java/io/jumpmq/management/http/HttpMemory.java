package io.jumpmq.management.http;

import java.util.concurrent.atomic.AtomicLong;

/** What the bodies and answers of one server, on their way, may take of the heap together. For any thread. */
public final class HttpMemory {
    private static final int SHARE_OF_HEAP = 8;

    private final AtomicLong freeBytes;

    HttpMemory(long bytes) {
        freeBytes = new AtomicLong(bytes);
    }

    public static HttpMemory ofHeap() {
        return new HttpMemory(Runtime.getRuntime().maxMemory() / SHARE_OF_HEAP);
    }

    /** @throws HttpError 503 when there is not so much */
    void take(long bytes) {
        if (freeBytes.addAndGet(-bytes) < 0) {
            give(bytes);
            throw new HttpError(
                    503,
                    "too_much_at_once",
                    "the memory limit for in-flight HTTP requests is reached: retry later, use pagination"
                            + " (page=1&page_size=500), or give the broker a larger heap");
        }
    }

    void give(long bytes) {
        freeBytes.addAndGet(bytes);
    }
}

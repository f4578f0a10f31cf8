package io.jumpmq.cluster.link;

import java.util.concurrent.CompletableFuture;

/**
 * Detects that this process runs on a copy of a live node's data directory. It concludes so if no node admits this
 * process, and nodes keep refusing it as a duplicate for longer than they would need to notice that the other process
 * has died. Thread-safe.
 */
final class CopySuspicion {
    static final int PROOF_MILLIS = 3 * Links.SILENCE_MILLIS;

    private final CompletableFuture<Void> proven = new CompletableFuture<>();
    private int proofMillis = PROOF_MILLIS;
    private boolean isOpen;
    private long firstMillis;
    private long lastMillis;

    /** Lets the first refusal count as proof. Otherwise a copy would be admitted if its original restarted meanwhile. */
    synchronized void expectCopy() {
        proofMillis = 0;
    }

    /** A node has refused this process because another process has its identity. */
    synchronized void refused(long nowMillis) {
        if (!isOpenAt(nowMillis)) {
            isOpen = true;
            firstMillis = nowMillis;
        }
        lastMillis = nowMillis;
        if (nowMillis - firstMillis >= proofMillis) {
            proven.complete(null);
        }
    }

    /** A node has admitted this process. */
    synchronized void admitted() {
        isOpen = false;
    }

    synchronized boolean isOpenAt(long nowMillis) {
        return isOpen && nowMillis - lastMillis < Links.SILENCE_MILLIS;
    }

    CompletableFuture<Void> proven() {
        return proven.copy();
    }
}

package io.jumpmq.store.writer;

/** The threads of a store. */
public final class StoreThread {
    private StoreThread() {}

    public static Thread of(Runnable task, String what) {
        Thread thread = new Thread(task, "jumpmq-store-" + what);
        thread.setDaemon(true);
        return thread;
    }
}

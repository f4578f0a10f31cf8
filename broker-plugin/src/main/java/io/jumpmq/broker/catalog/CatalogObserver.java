package io.jumpmq.broker.catalog;

import io.jumpmq.broker.queue.port.QueuePort;
import org.jspecify.annotations.Nullable;

/** Receives the catalog's changes, on the catalog's loop. */
public interface CatalogObserver {
    /** A queue came to be. Answers where to reach it; null: nowhere. */
    @Nullable QueuePort queueDeclared(QueueRecord queue);

    /** A queue has a new leader or other replicas. Its port stays the same. */
    void queuePlaced(QueueRecord queue);

    /** A queue is gone; nothing is routed to it any more. */
    void queueDeleted(QueueRecord queue);

    /** A queue has other rules than before. */
    void queueSettingsChanged(QueueRecord queue);

    /** A queue has a new epoch, its {@link Retirement} has changed, or the oldest change that it waited for has {@linkplain RingWait drained}. */
    default void queueRingWaitsChanged(QueueRecord queue) {}

    /** A queue has a new epoch, in which it only loses keys. */
    default void queueLostKeys(QueueRecord queue) {}

    /** The next changes include one of this exchange's ring. */
    default void ringChanging(VirtualHost vhost, ExchangeRecord ring) {}

    /** A virtual host was deleted, so its connections must close. */
    void vhostDeleted(String vhost);

    /** A user is gone, and should not stay connected. */
    void userDeleted(String user);

    /** Follows each change, after the calls above. */
    default void applied(Change change) {}

    /** Of a catalog that is only tried out: its queues run nowhere. */
    CatalogObserver NONE = new CatalogObserver() {
        @Override
        public @Nullable QueuePort queueDeclared(QueueRecord queue) {
            return null;
        }

        @Override
        public void queuePlaced(QueueRecord queue) {}

        @Override
        public void queueDeleted(QueueRecord queue) {}

        @Override
        public void queueSettingsChanged(QueueRecord queue) {}

        @Override
        public void vhostDeleted(String vhost) {}

        @Override
        public void userDeleted(String user) {}
    };
}

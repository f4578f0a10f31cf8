package io.jumpmq.broker.catalog;

import io.jumpmq.broker.queue.port.QueuePort;
import org.jspecify.annotations.Nullable;

/** Receives the catalog's changes, on the catalog's loop. */
public interface CatalogObserver {
    /**
     * A queue was declared. Returns the {@link QueuePort} through which this node sends requests to the queue, or null
     * if the queue is not started, as in a dry run.
     */
    @Nullable QueuePort queueDeclared(QueueRecord queue);

    /** A queue's leader or replicas have changed. Its {@link QueuePort} stays the same. */
    void queuePlaced(QueueRecord queue);

    /** A queue was deleted. */
    void queueDeleted(QueueRecord queue);

    /** A queue's settings have changed. */
    void queueSettingsChanged(QueueRecord queue);

    /** A {@link RingWait} that held some of a queue's keys back has ended, or the queue's {@link Retirement} has changed. */
    default void queueRingWaitsChanged(QueueRecord queue) {}

    /** An ordered ring has moved keys to or from a queue, which raises its {@linkplain QueueRecord#epoch queue epoch}. */
    default void queueEpochRaised(QueueRecord queue) {}

    /** Called before this exchange's ring changes. */
    default void ringChanging(VirtualHost vhost, ExchangeRecord ring) {}

    /** A virtual host was deleted, so its connections must close. */
    void vhostDeleted(String vhost);

    /** A user was deleted, so that user's connections must close. */
    void userDeleted(String user);

    /** Called after each change, and after the calls above. */
    default void applied(Change change) {}

    /** The observer of a catalog that is only used for a dry run, and whose queues never start. */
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

package io.jumpmq.broker;

import io.jumpmq.broker.catalog.QueueRecord;

/** Told of new queues, and of what ends connections. On the catalog's loop. */
public interface BrokerListener {
    /** A queue was declared, on any node. */
    default void queueDeclared(QueueRecord queue) {}

    /** Nobody may stay connected to this virtual host. */
    default void vhostDeleted(String vhost) {}

    /** This user may not stay connected. */
    default void userDeleted(String user) {}
}

package io.jumpmq.broker;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.value.FieldTable;

/** Follows the catalog, on the catalog's loop, and this node's consumers. */
public interface BrokerListener {
    /** Follows each change of the catalog. */
    default void applied(Change change) {}

    /** A client of this node asks to consume. Called on its connection's loop. */
    default void consuming(QueueRecord queue, FieldTable arguments, boolean autoAck) {}

    /** A queue was declared, on any node. */
    default void queueDeclared(QueueRecord queue) {}

    /** Nobody may stay connected to this virtual host. */
    default void vhostDeleted(String vhost) {}

    /** This user may not stay connected. */
    default void userDeleted(String user) {}
}

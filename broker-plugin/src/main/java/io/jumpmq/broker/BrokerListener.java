package io.jumpmq.broker;

import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.value.FieldTable;

/** A listener for catalog changes, which it receives on the catalog's loop, and for new consumers on this node. */
public interface BrokerListener {
    /** Called after each change of the catalog. */
    default void applied(Change change) {}

    /** A client of this node asks to consume. Called on its connection's loop. */
    default void consuming(QueueRecord queue, FieldTable arguments, boolean autoAck) {}

    /** A queue was declared, on any node. */
    default void queueDeclared(QueueRecord queue) {}

    /** A virtual host was deleted, so its connections must close. */
    default void vhostDeleted(String vhost) {}

    /** A user was deleted, so that user's connections must close. */
    default void userDeleted(String user) {}
}

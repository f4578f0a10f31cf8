package io.jumpmq.broker.catalog;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;

/** The rules for virtual hosts that are protected from deletion.  */
public final class DeletionProtection {
    private DeletionProtection() {}

    /** The error text for an attempt to delete a protected virtual host. */
    public static String refusal(VirtualHost vhost) {
        return "virtual host '" + vhost.name() + "' is protected from deletion: first run"
                + " 'jumpmq ctl disable_vhost_deletion_protection'";
    }

    public static void requireDeletable(VirtualHost vhost) {
        if (vhost.isProtected()) {
            throw new AmqpException(ReplyCode.PRECONDITION_FAILED, refusal(vhost));
        }
    }
}

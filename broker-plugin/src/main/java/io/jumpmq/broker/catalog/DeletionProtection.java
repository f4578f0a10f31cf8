package io.jumpmq.broker.catalog;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;

/** The rules for virtual hosts that are protected from deletion. Older nodes cannot read the protection. */
public final class DeletionProtection {
    /** The first {@linkplain ClusterRecord#CATALOG_VERSION catalog version} that has deletion protection. */
    private static final int VERSION = 5;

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

    public static void requireSupported(ClusterRecord cluster) {
        if (!cluster.allKnow(VERSION)) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "deletion protection is not supported by all nodes of the cluster: finish the upgrade first");
        }
    }

    public static void requireAdmissible(Command.AdmitMember command, Catalog catalog) {
        if (command.catalogVersion() < VERSION && catalog.vhosts().stream().anyMatch(VirtualHost::isProtected)) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "node '" + command.member().name() + "' runs version "
                            + command.member().version()
                            + ", which cannot protect this cluster's virtual hosts from deletion: upgrade the node");
        }
    }
}

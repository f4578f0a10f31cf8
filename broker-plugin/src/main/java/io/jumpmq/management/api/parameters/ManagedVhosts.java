package io.jumpmq.management.api.parameters;

import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpError;
import java.util.List;

/**
 * The virtual hosts whose policies and parameters a user may read and, with the right tag, change: all for an
 * administrator, and otherwise those in which the user has permissions. The tag {@code monitoring} adds none.
 */
public final class ManagedVhosts {
    private ManagedVhosts() {}

    public static boolean include(Call call, String vhost) {
        return call.isAdministrator() || call.user().mayEnter(vhost);
    }

    /** All of them, sorted by name. */
    static List<VirtualHost> all(Call call) {
        return call.visibleVhosts().stream()
                .filter(vhost -> include(call, vhost.name()))
                .toList();
    }

    /** The virtual host named in the path, which must be one of them. */
    static VirtualHost require(Call call) {
        VirtualHost vhost = call.visibleVhost();
        if (!include(call, vhost.name())) {
            throw HttpError.noVhostAccess();
        }
        return vhost;
    }

    /** Whether the user may declare, delete and restart the shovels of a virtual host. */
    static boolean mayChange(Call call, String vhost) {
        return call.isPolicymaker() && include(call, vhost);
    }

    /** The virtual host named in the path, for which {@link #mayChange} must hold. */
    static VirtualHost requireChangeable(Call call) {
        call.requirePolicymaker();
        return require(call);
    }
}

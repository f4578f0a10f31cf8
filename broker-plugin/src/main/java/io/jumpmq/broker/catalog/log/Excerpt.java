package io.jumpmq.broker.catalog.log;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Selects the part of the catalog on which a request's commands can be tried out, so that not all of it has to be copied. */
final class Excerpt {

    private Excerpt() {}

    /**
     * The changes that rebuild as much of the catalog as the commands read. Commands that set up virtual hosts read only those
     * hosts' own settings, the users that they name, and the cluster's version. Any other command may read everything.
     */
    static List<Change> forCommands(Catalog catalog, List<Command> commands) {
        Set<String> vhosts = new LinkedHashSet<>();
        Set<String> users = new LinkedHashSet<>();
        for (Command command : commands) {
            if (command instanceof Command.CreateVhost create) {
                vhosts.add(create.name());
            } else if (command instanceof Command.SetVhostProtection protect) {
                vhosts.add(protect.vhost());
            } else if (command instanceof Command.SetPermission permit) {
                vhosts.add(permit.vhost());
                users.add(permit.user());
            } else {
                return catalog.snapshot();
            }
        }
        List<Change> changes = new ArrayList<>(catalog.cluster().snapshot());
        vhosts.stream().flatMap(name -> Stream.ofNullable(catalog.vhost(name))).forEach(vhost -> {
            changes.add(vhost.created());
            changes.add(new Change.VhostProtectionSet(vhost.name(), vhost.isProtected()));
        });
        users.stream().flatMap(name -> Stream.ofNullable(catalog.user(name))).forEach(user -> {
            changes.add(new Change.UserPut(user.name(), user.password(), user.tags()));
            vhosts.forEach(vhost -> Stream.ofNullable(user.permissions().get(vhost))
                    .forEach(permission -> changes.add(new Change.PermissionSet(vhost, user.name(), permission))));
        });
        return changes;
    }
}

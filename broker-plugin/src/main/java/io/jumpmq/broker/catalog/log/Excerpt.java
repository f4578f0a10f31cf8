package io.jumpmq.broker.catalog.log;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.ExchangeRecord;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Selects the part of the catalog on which a request's commands can be tried out, so that not all of it has to be copied. */
final class Excerpt {
    private static final Set<String> PLAIN_TYPES = Set.of("direct", "topic", "headers");

    private Excerpt() {}

    /**
     * The changes that rebuild as much of the catalog as the commands read. Commands that set up virtual hosts read only those
     * hosts' own settings, the users that they name, and the cluster's version. Any other command may read everything, apart from {@linkplain
     * #withoutUnreadBindings most bindings}.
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
                return withoutUnreadBindings(catalog, commands);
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

    /**
     * The whole catalog. If the commands delete nothing, it leaves out the bindings of queues to direct, topic and headers
     * exchanges, except those that the commands name. They can fill most of the heap, and only a deletion depends on them. An
     * auto-delete exchange keeps its bindings, because a change of a ring can take its last one.
     */
    private static List<Change> withoutUnreadBindings(Catalog catalog, List<Command> commands) {
        List<Change> changes = catalog.snapshot();
        if (!commands.stream().allMatch(Excerpt::deletesNoQueueBinding)) {
            return changes;
        }
        Set<List<String>> named = new HashSet<>();
        for (Command command : commands) {
            if (command instanceof Command.Bind bind) {
                named.add(List.of(bind.vhost(), bind.source(), bind.destination(), bind.key()));
            }
        }
        return changes.stream()
                .filter(change -> !(change instanceof Change.BindingAdded binding)
                        || binding.kind() != DestinationKind.QUEUE
                        || !isPlain(catalog.requireVhost(binding.vhost()).requireExchange(binding.source()))
                        || named.contains(
                                List.of(binding.vhost(), binding.source(), binding.destination(), binding.key())))
                .toList();
    }

    private static boolean isPlain(ExchangeRecord exchange) {
        return !exchange.autoDelete() && PLAIN_TYPES.contains(exchange.type());
    }

    private static boolean deletesNoQueueBinding(Command command) {
        return command instanceof Command.DeclareQueue
                || command instanceof Command.DeclareExchange
                || command instanceof Command.Bind
                || command instanceof Command.SetPolicy
                || command instanceof Command.SetWeights
                || command instanceof Command.RestoreRing
                || command instanceof Command.OfPins
                || command instanceof Command.CreateVhost
                || command instanceof Command.SetVhostLimits
                || command instanceof Command.SetVhostProtection
                || command instanceof Command.PutUser
                || command instanceof Command.SetUserLimits
                || command instanceof Command.SetPermission
                || command instanceof Command.SetTopicPermission
                || command instanceof Command.SetGlobalParameter;
    }
}

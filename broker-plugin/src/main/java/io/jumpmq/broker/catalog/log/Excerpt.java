package io.jumpmq.broker.catalog.log;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.ShovelBuffer;
import io.jumpmq.broker.catalog.VirtualHost;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Selects the part of the catalog on which a request's commands can be tried out, so that not all of it has to be copied. */
final class Excerpt {
    private static final Set<String> PLAIN_TYPES = Set.of("direct", "fanout", "topic", "headers");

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
                return forAnyCommands(catalog, commands);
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

    /** The changes that rebuild as much of the catalog as is read to bind the buffers of shovels after a decision. */
    static List<Change> forBuffers(Catalog catalog, List<Change> decided) {
        Set<List<String>> read = new HashSet<>();
        for (Change change : decided) {
            if (change instanceof Change.ExchangeRedeclared redeclared) {
                read.add(List.of(
                        redeclared.declared().vhost(), redeclared.declared().name()));
            } else if (change instanceof Change.BindingRemoved removed
                    && isAutoDelete(catalog, removed.vhost(), removed.source())) {
                read.add(List.of(removed.vhost(), removed.source()));
            }
        }
        return withoutUnreadBindings(catalog, read);
    }

    private static boolean isAutoDelete(Catalog catalog, String vhost, String name) {
        VirtualHost home = catalog.vhost(vhost);
        ExchangeRecord exchange = home == null ? null : home.exchange(name);
        return exchange != null && exchange.autoDelete();
    }

    private static List<Change> forAnyCommands(Catalog catalog, List<Command> commands) {
        Set<List<String>> read = new HashSet<>();
        for (Command command : commands) {
            if (command instanceof Command.Bind bind) {
                read.add(List.of(bind.vhost(), bind.source(), bind.destination(), bind.key()));
            } else if (command instanceof Command.DeleteExchange delete) {
                read.add(List.of(delete.vhost(), delete.name()));
            } else if (command instanceof Command.RedeclareExchange redeclare) {
                read.add(List.of(redeclare.vhost(), redeclare.declaration().name()));
            } else if (!deletesNoQueueBinding(command)) {
                return catalog.snapshot();
            }
        }
        return withoutUnreadBindings(catalog, read);
    }

    /**
     * The whole catalog, except for the bindings of queues to direct, fanout, topic and headers exchanges. They can fill most of
     * the heap, and only a deletion depends on them. The bindings of shovels' buffers stay. So does one further binding of each
     * auto-delete exchange, which would otherwise seem unused when it loses those.
     *
     * @param read the other bindings that stay: all those of a virtual host and an exchange, or only those that also have a
     *     given destination and key
     */
    private static List<Change> withoutUnreadBindings(Catalog catalog, Set<List<String>> read) {
        List<Change> changes = new ArrayList<>();
        Set<ExchangeRecord> inUse = new HashSet<>();
        for (Change change : catalog.snapshot()) {
            if (change instanceof Change.BindingAdded binding && !isRead(binding, read)) {
                ExchangeRecord source = catalog.requireVhost(binding.vhost()).requireExchange(binding.source());
                if (!PLAIN_TYPES.contains(source.type()) || (source.autoDelete() && inUse.add(source))) {
                    changes.add(change);
                }
            } else {
                changes.add(change);
            }
        }
        return changes;
    }

    private static boolean isRead(Change.BindingAdded binding, Set<List<String>> read) {
        return binding.kind() != DestinationKind.QUEUE
                || ShovelBuffer.isName(binding.destination())
                || read.contains(List.of(binding.vhost(), binding.source()))
                || read.contains(List.of(binding.vhost(), binding.source(), binding.destination(), binding.key()));
    }

    /** Apart from those of rings and of shovels' buffers. */
    private static boolean deletesNoQueueBinding(Command command) {
        return command instanceof Command.DeclareQueue
                || command instanceof Command.DeclareExchange
                || command instanceof Command.ChangeQueue
                || command instanceof Command.SetMemberWeights
                || command instanceof Command.OverrideTenants
                || command instanceof Command.SetShovel
                || command instanceof Command.RecordWeight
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

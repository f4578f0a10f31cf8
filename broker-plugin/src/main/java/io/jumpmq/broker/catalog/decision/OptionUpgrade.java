package io.jumpmq.broker.catalog.decision;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.QueueArguments;
import io.jumpmq.broker.catalog.QueueOption;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import java.util.stream.Stream;

/**
 * Keeps the {@linkplain QueueOption queue options} compatible with older nodes. Such a node ignores the arguments, so
 * no node checks them while it is a member. It cannot read the policy keys, and it refuses a classic queue with a
 * delivery limit.
 */
public final class OptionUpgrade {
    /** The first {@linkplain ClusterRecord#CATALOG_VERSION catalog version} that has the options. */
    private static final int VERSION = 5;

    private OptionUpgrade() {}

    /** Refuses a policy that a member could not read (406), before it enters the cluster's log. */
    public static void requireProposable(Command command, ClusterRecord cluster) {
        if (command instanceof Command.SetPolicy set && !cluster.allKnow(VERSION)) {
            optionsOf(set.policy()).findFirst().ifPresent(key -> {
                throw unsupported("the policy key " + key);
            });
        }
    }

    static void requireValid(Change.QueueDeclared declared, ClusterRecord cluster) {
        if (cluster.allKnow(VERSION)) {
            QueueOption.requireValid(declared);
        } else if (limitsClassicQueue(declared.arguments())) {
            throw unsupported(QueueArguments.DELIVERY_LIMIT + " on a classic queue");
        }
    }

    static void requireEquivalent(FieldTable arguments, QueueRecord existing, ClusterRecord cluster) {
        if (cluster.allKnow(VERSION)) {
            QueueOption.requireEquivalent(arguments, existing);
        }
    }

    /** A node that was alone so far may use the options although its cluster's catalog version is still low. */
    static void requireAdmissible(Command.AdmitMember command, Catalog catalog) {
        if (command.catalogVersion() < VERSION && catalog.vhosts().stream().anyMatch(OptionUpgrade::isUnreadable)) {
            throw AdmissionRefusal.unsupported(command, "policies or queue arguments");
        }
    }

    private static boolean isUnreadable(VirtualHost vhost) {
        return vhost.queues().stream()
                        .anyMatch(queue -> limitsClassicQueue(queue.arguments())
                                || queue.settings().deduplicationMillis() > 0)
                || vhost.policies().stream()
                        .flatMap(OptionUpgrade::optionsOf)
                        .findAny()
                        .isPresent();
    }

    private static Stream<String> optionsOf(Policy policy) {
        return policy.definition().keySet().stream().filter(QueueOption.KEYS::contains);
    }

    private static boolean limitsClassicQueue(FieldTable arguments) {
        return arguments.has(QueueArguments.DELIVERY_LIMIT) && !QueueArguments.isQuorum(arguments);
    }

    private static AmqpException unsupported(String what) {
        return new AmqpException(
                ReplyCode.PRECONDITION_FAILED,
                what + " is not supported by all nodes of the cluster: finish the upgrade first");
    }
}

package io.jumpmq.broker.catalog.upgrade;

import io.jumpmq.broker.catalog.Catalog;
import io.jumpmq.broker.catalog.CatalogFeature;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.ClusterRecord;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.QueueArguments;
import io.jumpmq.broker.catalog.QueueSetting;
import io.jumpmq.broker.queue.settings.Balance;
import io.jumpmq.value.FieldTable;

/** Refuses (406) what a member of an earlier release refused, or could not read. */
final class OldRefusals {
    private OldRefusals() {}

    static void requireSupported(Command command, Catalog catalog) {
        ClusterRecord cluster = catalog.cluster();
        if (command instanceof Command.AdmitMember admit) {
            OldAdmissions.requireAdmissible(admit, catalog);
        } else if (command instanceof Command.SetVhostProtection) {
            require(cluster, CatalogFeature.DELETION_PROTECTION, "deletion protection");
        } else if (command instanceof Command.SetShovel set) {
            require(cluster, set.shovel().requiredFeature(), set.shovel().toString());
        } else if (command instanceof Command.ChangeQueue) {
            require(cluster, CatalogFeature.QUEUE_CHANGES, "changing a queue");
        } else if (command instanceof Command.PinWeights) {
            require(cluster, CatalogFeature.OPERATOR_WEIGHTS, "pinning a weight");
        } else if (command instanceof Command.RecordWeight) {
            require(cluster, CatalogFeature.AUTHORED_WEIGHTS, "recording the author of a weight");
        }
    }

    /** Checks a change of a queue's declaration. A redeclaration has no changes, and so passes. */
    static void requireSupported(Change change, ClusterRecord cluster) {
        if (!(change instanceof Change.QueueDeclared queue)) {
            return;
        }
        if (QueueArguments.hasElasticType(queue.arguments())) {
            require(cluster, CatalogFeature.ELASTIC_TYPE, "the queue type elastic");
        }
        if (limitsClassicQueue(queue.arguments())) {
            require(cluster, CatalogFeature.QUEUE_OPTIONS, "a delivery limit on a classic queue");
        }
        // Before the options, the argument was stored and ignored.
        if (balancesAutomatically(queue.arguments()) && cluster.has(CatalogFeature.QUEUE_OPTIONS)) {
            require(cluster, CatalogFeature.AUTO_BALANCE, "x-balance=auto");
        }
    }

    static boolean limitsClassicQueue(FieldTable arguments) {
        return arguments.has(QueueSetting.DELIVERY_LIMIT.argument()) && !QueueArguments.isQuorum(arguments);
    }

    static boolean balancesAutomatically(FieldTable arguments) {
        return Balance.AUTO.text().equals(String.valueOf(arguments.get("x-balance")));
    }

    static void require(ClusterRecord cluster, CatalogFeature feature, String subject) {
        if (!cluster.has(feature)) {
            throw ClusterRecord.unsupported(subject);
        }
    }
}

package io.jumpmq.broker.catalog;

import java.util.Arrays;

/**
 * The table of the catalog's versions, and of the rules that each added. The versions act like RabbitMQ's feature flags: a rule
 * applies only when all members support it, so that they decide each log entry alike. A standalone node has all of them.
 *
 * <p>A cluster that serves clients has every feature up to {@link ClusterRecord#OLDEST_PEER}. Those features are listed because a
 * node must still decide stored entries as the other nodes did: see {@code io.jumpmq.broker.catalog.upgrade}.
 */
public enum CatalogFeature {
    // Versions 1 to 3: the snapshots before release 0.2.0. Version 2 added requests that are sequences of commands.

    /** Transient exchanges belong to the cluster, and outlast the node that declared them. */
    SHARED_EXCHANGES(3, Start.RAISED),
    /** A negative delivery limit means no limit. */
    UNLIMITED_DELIVERIES(3, Start.RAISED),

    // Version 4.

    /** Quorum queues have replica sets, their group sizes are validated, and a queue moves by replication. */
    REPLICATION(4, Start.RAISED),
    ELASTIC_QUEUES(4, Start.KNOWN),
    /** The delayed, modulus-hash and random exchanges are built in. */
    MORE_EXCHANGE_TYPES(4, Start.KNOWN),

    // Version 5.

    /** An unreachable node loses its temporary queues, and a restart keeps the auto-delete exchanges that they were bound to. */
    QUEUE_EVICTION(5, Start.RAISED),
    /** Replicas spread over the zones that the members' tags name. */
    ZONES(5, Start.RAISED),
    /** A new queue's id is chosen so that the queues spread evenly over the event loops. */
    SPREAD_QUEUE_IDS(5, Start.RAISED),
    /** Retries and deduplication, and a delivery limit for classic queues. */
    QUEUE_OPTIONS(5, Start.KNOWN),
    /** Ordered rings have {@link RingWaits}. */
    ORDERED_RINGS(5, Start.KNOWN),
    DELETION_PROTECTION(5, Start.KNOWN),

    // Version 6: release 0.3.0.

    /** A quorum queue that fails over remembers its preferred leader, and returns to it. */
    PREFERRED_LEADERS(6, Start.RAISED),
    /** A move drops the replica that keeps the zones even. */
    ZONED_MOVES(6, Start.KNOWN),
    /** Waits begin and end in groups, and the catalog records those that it has given up. */
    BOUNDED_WAITS(6, Start.KNOWN),
    /** The queue type {@code elastic}, and the option for the header with a message's deduplication id. */
    ELASTIC_TYPE(6, Start.KNOWN),
    /** {@code x-balance=auto}, and members' weights below 1. */
    AUTO_BALANCE(6, Start.KNOWN),
    /** A redeclaration need not repeat the consumer timeout. */
    ANY_CONSUMER_TIMEOUT(6, Start.KNOWN),
    RETIREMENTS(6, Start.KNOWN),
    SHOVELS(6, Start.KNOWN),

    // Version 7: release 0.4.0.

    /** Tenants, limits on deliveries, and the detection of outages. */
    TENANTS(7, Start.KNOWN),
    /**
     * The catalog keeps finished retirements, a ring refuses exchanges during a retirement, deferred binds take effect when the ring
     * becomes empty, and waits outlast their ring.
     */
    LASTING_RETIREMENTS(7, Start.KNOWN),
    /** The catalog declares and guards a shovel's buffer, and records its offset. Shovels have more keys. */
    LASTING_BUFFERS(7, Start.KNOWN),

    // Version 8: release 0.5.0.

    /** The catalog records each {@link Change.OperatorWeight}, and can pin it. */
    OPERATOR_WEIGHTS(8, Start.KNOWN),
    /** The argument {@code hash-seed} of a new ring takes effect. */
    HASH_SEEDS(8, Start.KNOWN),
    /** A queue's arguments can change, and values that are given as text are kept as text. */
    QUEUE_CHANGES(8, Start.KNOWN),
    RETRIED_REJECTS(8, Start.KNOWN),

    // Version 9: releases 0.6.0 and 1.0.0. It added a field to the declaration of an exchange, and no rule.

    // Version 10: release 1.1.0.

    /** Transient exchanges survive a restart of the only node too. */
    LASTING_EXCHANGES(10, Start.KNOWN),
    /** The catalog records each {@link Change.AuthoredWeight}. */
    AUTHORED_WEIGHTS(10, Start.KNOWN),
    /** Rings can {@linkplain RingSettings#SPREAD_CONSUMERS spread their consumers}. */
    SPREAD_CONSUMERS(10, Start.KNOWN),
    EXPECTED_WAITS(10, Start.KNOWN),
    /** Any invalid value of an option matches a stored one that is invalid too, since both are ignored. */
    ANY_IGNORED_VALUE(10, Start.KNOWN),

    // Version 11: release 2.0.0.

    /** A message's correlation id and message id may be binary. Earlier nodes cannot decode such a message. */
    BINARY_IDS(11, Start.KNOWN),
    /** The catalog's leader tells other nodes Raft's read index, so that a repeated declaration needs no log entry. */
    READ_INDEX(11, Start.KNOWN),
    /** A ring is {@linkplain RingOrdering ordered} unless a setting says otherwise, and an ordered ring refuses no change. */
    DEFAULT_ORDER(11, Start.RAISED);

    /**
     * When a feature begins to apply. The two differ in a cluster that an earlier release founded at version 1, until its second
     * node joins, and while a queue move {@linkplain Catalog#versionCeiling holds the version back}.
     */
    enum Start {
        /** As soon as the software of every member knows the feature's version. */
        KNOWN,
        /** Once the catalog has been raised to the feature's version. */
        RAISED
    }

    private final int version;
    private final Start start;

    CatalogFeature(int version, Start start) {
        this.version = version;
        this.start = start;
    }

    static int latestVersion() {
        return Arrays.stream(values()).mapToInt(CatalogFeature::version).max().orElseThrow();
    }

    public int version() {
        return version;
    }

    Start start() {
        return start;
    }
}

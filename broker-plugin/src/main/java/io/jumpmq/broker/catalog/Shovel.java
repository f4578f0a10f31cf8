package io.jumpmq.broker.catalog;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import io.jumpmq.value.ShortString;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * A dynamic shovel as the catalog stores it.
 *
 * @param user who declared it. An end in this broker whose URI names no user acts with this user's current permissions. Empty
 *     if the node's operator declared it, as in a definitions file, and no permissions restrict it
 * @param value the runtime parameter as it was given, which may contain passwords
 */
public record Shovel(String vhost, String name, String user, FieldTable value) {
    /** The most shovels in a cluster. */
    public static final int MAX_COUNT = 1000;

    /** The first {@linkplain ClusterRecord#CATALOG_VERSION catalog version} that has shovels. */
    private static final int VERSION = 6;

    /** Parses the value, which the catalog validated before it stored the shovel. */
    public ShovelSettings settings() {
        return ShovelSettings.of(value);
    }

    /**
     * The name of the durable queue in which an exchange source in this cluster collects messages. Every node computes the same
     * name, and it changes only with the exchange or its key.
     */
    public String bufferName() {
        ShovelSettings.End source = settings().source().end();
        String identity =
                String.join("\0", vhost, name, String.valueOf(source.exchange()), String.valueOf(source.exchangeKey()));
        return "shovel-" + UUID.nameUUIDFromBytes(identity.getBytes(UTF_8));
    }

    /** The existing queues of that name, in the virtual hosts of the source's URIs. They are deleted with the shovel. */
    public List<QueueRecord> buffers(Catalog catalog) {
        ShovelSettings.End source = settings().source().end();
        return source.uris().stream()
                .filter(uri -> uri.isLocal() && source.queue() == null)
                .flatMap(uri -> Stream.ofNullable(catalog.vhost(uri.vhost())))
                .flatMap(host -> Stream.ofNullable(host.queue(bufferName())))
                .distinct()
                .toList();
    }

    /**
     * Checks that a cluster can store and run it.
     *
     * @param others how many other shovels the cluster has
     * @throws AmqpException PRECONDITION_FAILED if it cannot
     */
    public void requireAcceptable(ClusterRecord cluster, int others) {
        requireSupported(cluster);
        if (name.isEmpty() || !ShortString.fits(name)) {
            throw Policy.invalid("a shovel's name must have 1 to " + ShortString.MAX_BYTES + " bytes");
        }
        ShovelSettings.of(value);
        if (others >= MAX_COUNT) {
            throw new AmqpException(ReplyCode.PRECONDITION_FAILED, "the limit of " + MAX_COUNT + " shovels is reached");
        }
    }

    static void requireSupported(ClusterRecord cluster) {
        if (!cluster.allKnow(VERSION)) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "shovels are not supported by all nodes of the cluster: finish the upgrade first");
        }
    }

    public static void requireAdmissible(Command.AdmitMember command, Catalog catalog) {
        if (command.catalogVersion() < VERSION && !catalog.shovels().isEmpty()) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "node '" + command.member().name() + "' runs version "
                            + command.member().version()
                            + ", which cannot run this cluster's shovels: upgrade the node");
        }
    }

    @Override
    public String toString() {
        return "shovel '" + name + "' in vhost '" + vhost + "'";
    }
}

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
 * @param user who declared it. A local source or destination whose URI names no user gets this user's current
 *     permissions. It is empty if the node's operator declared the shovel, as in a definitions file; no permissions
 *     restrict such a shovel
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
     * The name of the durable queue that buffers the messages if the shovel's source is an exchange in this cluster.
     * Every node computes the same name, and it changes only with the exchange or the binding key.
     */
    public String bufferName() {
        ShovelSettings.End source = settings().source().end();
        String identity =
                String.join("\0", vhost, name, String.valueOf(source.exchange()), String.valueOf(source.exchangeKey()));
        return "shovel-" + UUID.nameUUIDFromBytes(identity.getBytes(UTF_8));
    }

    /**
     * The existing queues named {@link #bufferName}, in the virtual hosts of the source's URIs. They are deleted with
     * the shovel.
     */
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

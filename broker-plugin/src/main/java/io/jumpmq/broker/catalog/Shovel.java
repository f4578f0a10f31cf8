package io.jumpmq.broker.catalog;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.security.User;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import io.jumpmq.value.ShortString;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A dynamic shovel as the catalog stores it.
 *
 * @param user who declared it. A local source or destination whose URI names no user gets this user's current
 *     permissions. It is empty if an administrator or a definitions file declared the shovel; no permissions restrict
 *     such a shovel
 * @param value the {@linkplain #definition definition}, and the name of the buffer if a former definition gave it
 */
public record Shovel(String vhost, String name, String user, FieldTable value) {
    /** The most shovels in a cluster. */
    public static final int MAX_COUNT = 1000;

    /** The first {@linkplain ClusterRecord#CATALOG_VERSION catalog version} that has shovels. */
    private static final int VERSION = 6;

    /**
     * The first catalog version that has the key {@code dest-mandatory}, and in which the catalog itself declares a
     * shovel's buffer and keeps it through changes.
     */
    public static final int LASTING_BUFFERS = 7;

    /** The key of the value under which the catalog records a buffer's name. It is not part of the definition. */
    private static final String BUFFER = "jumpmq-buffer";

    /** The runtime parameter as it was given, which may contain passwords. */
    public FieldTable definition() {
        return value.get(BUFFER) != null ? value.without(BUFFER) : value;
    }

    /** Parses the definition, which the catalog validated before it stored the shovel. */
    public ShovelSettings settings() {
        return ShovelSettings.of(definition());
    }

    /** The source exchange, without the cost of parsing the definition; null if the source is a queue. */
    public @Nullable String sourceExchange() {
        return value.text("src-exchange");
    }

    /** Whether it lacks the key {@code dest-mandatory}, and so waits for a message that RabbitMQ's would discard. */
    public boolean waitsByDefault() {
        return value.get(ShovelSettings.MANDATORY) == null
                && !settings().mayDiscard()
                && discarding().settings().mayDiscard();
    }

    /** Returns a copy with {@code dest-mandatory} set to false. */
    public Shovel discarding() {
        return new Shovel(vhost, name, user, value.with(ShovelSettings.MANDATORY, false));
    }

    /** The name of the user as whom the shovel acts at a local URI; empty if there is none. */
    public String userAt(ShovelUri uri) {
        return Objects.requireNonNullElse(uri.user(), user);
    }

    /** Whether no permissions restrict the shovel at a local URI: it has no login, and an administrator declared it. */
    public boolean isUnrestrictedAt(ShovelUri uri, Catalog catalog) {
        return uri.user() == null && uri.password() == null && (user.isEmpty() || isOfAdministrator(catalog));
    }

    /** Whether the recorded declarer is an administrator, as after an import or an upgrade. */
    public boolean isOfAdministrator(Catalog catalog) {
        User declarer = catalog.user(user);
        return declarer != null && declarer.tags().contains(User.ADMINISTRATOR);
    }

    /**
     * The name of the queue of a {@link ShovelBuffer}. Every node computes the same name from the exchange and the
     * binding key, and the shovel {@linkplain #asStored keeps} it when these change.
     */
    public String bufferName() {
        String kept = value.text(BUFFER);
        if (kept != null) {
            return kept;
        }
        String key = value.text("src-exchange-key");
        String identity = String.join("\0", vhost, name, String.valueOf(sourceExchange()), String.valueOf(key));
        return ShovelBuffer.PREFIX + UUID.nameUUIDFromBytes(identity.getBytes(UTF_8));
    }

    /** The existing queues of its {@linkplain ShovelBuffer buffers}. They are deleted with the shovel. */
    public List<QueueRecord> buffers(Catalog catalog) {
        return ShovelBuffer.of(this, catalog).stream()
                .flatMap(buffer -> Stream.ofNullable(buffer.queue()))
                .toList();
    }

    /** The stored shovel of the same name, which this one replaces; null if there is none. */
    public @Nullable Shovel replaced(Catalog catalog) {
        VirtualHost home = catalog.vhost(vhost);
        return home == null ? null : home.shovel(name);
    }

    /** Returns the shovel that the catalog stores for this definition. It keeps the buffer of the one that it replaces. */
    public Shovel asStored(Catalog catalog) {
        Shovel given = new Shovel(vhost, name, user, definition());
        Shovel replaced = replaced(catalog);
        if (replaced == null
                || !catalog.cluster().allKnow(LASTING_BUFFERS)
                || replaced.bufferName().equals(given.bufferName())) {
            return given;
        }
        Shovel keeping = new Shovel(vhost, name, user, given.value.with(BUFFER, replaced.bufferName()));
        return Collections.disjoint(keeping.buffers(catalog), replaced.buffers(catalog)) ? given : keeping;
    }

    /** The buffers of the replaced shovel that this definition cannot use, and that are deleted when it is stored. */
    public List<QueueRecord> droppedBuffers(Catalog catalog) {
        List<QueueRecord> kept = asStored(catalog).buffers(catalog);
        return Stream.ofNullable(replaced(catalog))
                .flatMap(old -> old.buffers(catalog).stream())
                .filter(queue -> !kept.contains(queue))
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
        ShovelSettings.of(definition());
        if (!cluster.allKnow(version())) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    Objects.requireNonNullElse(newerPart(), "the shovel")
                            + " is not supported by all nodes of the cluster: finish the upgrade first");
        } else if (others >= MAX_COUNT) {
            throw new AmqpException(ReplyCode.PRECONDITION_FAILED, "the limit of " + MAX_COUNT + " shovels is reached");
        }
    }

    /** The first catalog version that can read this shovel. */
    private int version() {
        return value.get(BUFFER) != null || newerPart() != null ? LASTING_BUFFERS : VERSION;
    }

    /** Describes a part of the definition that nodes of the first version refuse; null if there is none. */
    private @Nullable String newerPart() {
        if (settings().uris().stream().anyMatch(ShovelUri::needsVersion7)) {
            return "a parameter of the shovel's URIs";
        } else if (value.get(ShovelSettings.MANDATORY) != null) {
            return "the shovel key " + ShovelSettings.MANDATORY;
        }
        String adjusted = new ShovelKeys(value).adjustedKey();
        return adjusted == null ? null : "this value of " + adjusted;
    }

    static void requireSupported(ClusterRecord cluster) {
        if (!cluster.allKnow(VERSION)) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "shovels are not supported by all nodes of the cluster: finish the upgrade first");
        }
    }

    public static void requireAdmissible(Command.AdmitMember command, Catalog catalog) {
        if (catalog.shovels().stream().anyMatch(shovel -> command.catalogVersion() < shovel.version())) {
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

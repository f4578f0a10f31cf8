package io.jumpmq.broker.catalog;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.security.User;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ReplyCode;
import io.jumpmq.value.ShortString;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A dynamic shovel as the catalog stores it.
 *
 * @param user who declared it. A local source or destination whose URI names no user gets this user's current
 *     permissions. It is empty if an administrator or a definitions file declared the shovel; no permissions restrict
 *     such a shovel
 * @param value the {@linkplain #definition definition}, the name of the buffer if a former definition gave it,
 *     and the offset in a stream
 */
public record Shovel(String vhost, String name, String user, FieldTable value) {
    /** The most shovels in a cluster. */
    public static final int MAX_COUNT = 1000;

    /** The key of the value under which the catalog records a buffer's name. It is not part of the definition. */
    private static final String BUFFER = "jumpmq-buffer";

    /** The key of the value under which the catalog records a stream's offset. It is not part of the definition. */
    private static final String OFFSET = "jumpmq-offset";

    /** The runtime parameter as it was given, which may contain passwords. */
    public FieldTable definition() {
        FieldTable given = withoutOffset().value;
        return given.get(BUFFER) != null ? given.without(BUFFER) : given;
    }

    /** The recorded offset at which the shovel continues, if its source is a stream. */
    public OptionalLong offset() {
        return value.get(OFFSET) instanceof Long offset ? OptionalLong.of(offset) : OptionalLong.empty();
    }

    public Shovel withOffset(long offset) {
        return new Shovel(vhost, name, user, value.with(Map.of(OFFSET, offset)));
    }

    /** Returns the shovel without its progress, so that two states of one declaration are equal. */
    public Shovel withoutOffset() {
        return value.get(OFFSET) != null ? new Shovel(vhost, name, user, value.without(OFFSET)) : this;
    }

    /**
     * Whether both have the same source queue and consumer arguments, so that an offset of one applies to the other.
     * The lists of URIs may differ as long as they share an address.
     */
    public boolean hasSourceOf(Shovel other) {
        ShovelSettings.Source own = settings().source();
        ShovelSettings.Source others = other.settings().source();
        return Objects.equals(own.end().queue(), others.end().queue())
                && own.consumerArguments().equals(others.consumerArguments())
                && own.end().uris().stream()
                        .anyMatch(uri -> others.end().uris().stream().anyMatch(uri::hasAddressOf));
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

    /**
     * The user as whom the shovel logs in at another broker; null for the default user. An empty user means the default
     * one too, unless the shovel is restricted: the default login is reserved for administrators, and a stored shovel may
     * not have been checked for this form.
     */
    public @Nullable String loginAt(ShovelUri uri) {
        return "".equals(uri.user()) && uri.password() == null && user.isEmpty() ? null : uri.user();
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

    /** Returns the shovel that the catalog stores for this definition. It keeps the buffer and the offset of the one that it replaces. */
    public Shovel asStored(Catalog catalog) {
        Shovel given = new Shovel(vhost, name, user, definition());
        Shovel replaced = replaced(catalog);
        if (replaced != null && replaced.offset().isPresent() && given.hasSourceOf(replaced)) {
            return given.withOffset(replaced.offset().getAsLong());
        } else if (replaced == null
                || !catalog.cluster().has(CatalogFeature.LASTING_BUFFERS)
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
    public void requireAcceptable(int others) {
        if (name.isEmpty() || !ShortString.fits(name)) {
            throw Policy.invalid("a shovel's name must have 1 to " + ShortString.MAX_BYTES + " bytes");
        }
        ShovelSettings.of(definition());
        if (others >= MAX_COUNT) {
            throw new AmqpException(ReplyCode.PRECONDITION_FAILED, "the limit of " + MAX_COUNT + " shovels is reached");
        }
    }

    /** The feature that a node needs to read this shovel. */
    public CatalogFeature requiredFeature() {
        boolean isNewer = value.get(BUFFER) != null
                || value.get(OFFSET) != null
                || settings().uris().stream().anyMatch(ShovelUri::needsVersion7)
                || new ShovelKeys(value).needsVersion7();
        return isNewer ? CatalogFeature.LASTING_BUFFERS : CatalogFeature.SHOVELS;
    }

    @Override
    public String toString() {
        return "shovel '" + name + "' in vhost '" + vhost + "'";
    }
}

package io.jumpmq.broker.catalog.codec;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.Author;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.LostOrder;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.ReplicaRequest;
import io.jumpmq.broker.catalog.TenantOverride;
import io.jumpmq.broker.catalog.replica.QueueMove;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.ring.hash.HashAlgorithm;
import io.jumpmq.security.NamePattern;
import io.jumpmq.security.PasswordHash;
import io.jumpmq.security.TopicPermission;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.LongString;
import io.jumpmq.value.ReplyCode;
import io.netty.buffer.ByteBuf;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The stored format of each type of field in a command or a change. Numbers are big-endian; an {@code int} takes 8
 * bytes.
 */
final class FieldCodecs {
    /** A length of 4 bytes, then the bytes. */
    private static final Codec<byte[]> BYTES =
            new Codec<>((out, bytes) -> out.writeInt(bytes.length).writeBytes(bytes), FieldCodecs::readBytes);

    static final Codec<String> TEXT = BYTES.map(
            bytes -> new String(bytes, UTF_8), text -> requireUnicode(text).getBytes(UTF_8));

    static final Codec<Long> LONG = new Codec<>(ByteBuf::writeLong, ByteBuf::readLong);
    private static final Codec<Boolean> BOOLEAN = new Codec<>(ByteBuf::writeBoolean, ByteBuf::readBoolean);
    static final Codec<FieldTable> TABLE = new Codec<>((out, table) -> table.write(out), FieldTable::read);

    /** A count of 4 bytes, then the texts, sorted so that equal sets have equal bytes. */
    private static final Codec<Set<String>> TEXT_SET = new Codec<>(
            (out, texts) -> {
                out.writeInt(texts.size());
                texts.stream().sorted().forEach(text -> TEXT.write(out, text));
            },
            in -> Set.copyOf(readItems(in, in.readInt(), TEXT)));

    /**
     * The codec for each type of field. The order of registration matters, because a record's codec is built from the
     * codecs that were registered before it.
     */
    private static final Map<Class<?>, Codec<?>> BY_CLASS = new HashMap<>();

    static {
        put(byte[].class, BYTES);
        put(String.class, TEXT);
        put(long.class, LONG);
        put(Long.class, LONG);
        put(int.class, LONG.map(Long::intValue, Integer::longValue));
        put(Integer.class, LONG.map(Long::intValue, Integer::longValue));
        put(boolean.class, BOOLEAN);
        put(FieldTable.class, TABLE);
        put(UUID.class, new Codec<>(FieldCodecs::writeUuid, in -> new UUID(in.readLong(), in.readLong())));
        put(OptionalInt.class, LONG.map(FieldCodecs::limit, limit -> (long) limit.orElse(-1)));
        put(OptionalLong.class, new Codec<>(FieldCodecs::writeOptional, FieldCodecs::readOptional));
        put(NamePattern.class, TEXT.map(NamePattern::of, NamePattern::text));
        put(PasswordHash.class, TEXT.map(PasswordHash::parse, PasswordHash::export));
        put(HashAlgorithm.class, TEXT.map(HashAlgorithm::named, HashAlgorithm::toString));
        put(ReplyCode.class, TEXT.map(ReplyCode::valueOf, ReplyCode::name));
        put(QueueMove.Step.class, TEXT.map(QueueMove.Step::valueOf, QueueMove.Step::name));
        put(ReplicaRequest.Kind.class, TEXT.map(ReplicaRequest.Kind::valueOf, ReplicaRequest.Kind::name));
        put(LostOrder.Cause.class, TEXT.map(LostOrder.Cause::valueOf, LostOrder.Cause::name));
        put(TenantOverride.Rule.class, TEXT.map(TenantOverride.Rule::valueOf, TenantOverride.Rule::name));
        put(Author.Role.class, TEXT.map(Author.Role::valueOf, Author.Role::name));
        put(Policy.Target.class, TEXT.map(Policy.Target::valueOf, Policy.Target::name));
        put(Policy.class, StoredPolicy.CODEC);
        put(
                DestinationKind.class,
                BOOLEAN.map(
                        isQueue -> isQueue ? DestinationKind.QUEUE : DestinationKind.EXCHANGE,
                        kind -> kind == DestinationKind.QUEUE));
        // A connection id is always stored with the flag byte of a nullable field, even where it cannot be null.
        put(ConnectionId.class, nullable(ConnectionId.class).map(Objects::requireNonNull, id -> id));
    }

    private FieldCodecs() {}

    private static <T> void put(Class<T> type, Codec<T> codec) {
        BY_CLASS.put(type, codec);
    }

    /**
     * The codec for fields of this type: one of the table above, a record of such fields, a list, or a set of texts.
     *
     * @throws IllegalArgumentException if the type has no stored format
     */
    static Codec<?> of(Type type) {
        if (type instanceof Class<?> plain) {
            Codec<?> known = BY_CLASS.get(plain);
            if (known != null) {
                return known;
            } else if (plain.isRecord()) {
                return RecordCodec.of(plain);
            }
        } else if (type instanceof ParameterizedType generic) {
            Type item = generic.getActualTypeArguments()[0];
            if (generic.getRawType() == List.class) {
                return listOf(of(item));
            } else if (generic.getRawType() == Set.class && item == String.class) {
                return TEXT_SET;
            }
        }
        throw new IllegalArgumentException("no stored format for " + type);
    }

    /** The codec for a field that holds such a record or null. */
    static <R extends Record> Codec<@Nullable R> nullable(Class<R> type) {
        return RecordCodec.of(type).nullable();
    }

    /**
     * A codec for an obsolete record of this size. Reading skips its bytes and returns {@code harmless}, a substitute
     * that has no effect on the catalog.
     */
    static <T> Codec<T> retired(int bytes, T harmless) {
        return new Codec<>((out, value) -> out.writeZero(bytes), in -> {
            in.skipBytes(bytes);
            return harmless;
        });
    }

    /** A count of 8 bytes, then the items. */
    static <T> Codec<List<T>> listOf(Codec<T> item) {
        return new Codec<>(
                (out, items) -> {
                    out.writeLong(items.size());
                    items.forEach(one -> item.write(out, one));
                },
                in -> readItems(in, in.readLong(), item));
    }

    /** Reads a list's items. It does not preallocate by {@code count}, which may be corrupt. */
    private static <T> List<T> readItems(ByteBuf in, long count, Codec<T> item) {
        List<T> items = new ArrayList<>();
        for (long i = 0; i < count; i++) {
            items.add(item.read(in));
        }
        return List.copyOf(items);
    }

    private static byte[] readBytes(ByteBuf in) {
        int length = in.readInt();
        if (length < 0 || length > in.readableBytes()) {
            throw new IndexOutOfBoundsException(length);
        }
        byte[] bytes = new byte[length];
        in.readBytes(bytes);
        return bytes;
    }

    /**
     * Refuses a string with an unpaired surrogate. UTF-8 cannot encode one, so the string would be read back
     * differently.
     */
    private static String requireUnicode(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (Character.isSurrogate(text.charAt(i))) {
                if (i + 1 == text.length() || !Character.isSurrogatePair(text.charAt(i), text.charAt(i + 1))) {
                    throw new AmqpException(
                            ReplyCode.PRECONDITION_FAILED,
                            "a name or value is not valid Unicode: unpaired surrogate at index " + i);
                }
                i++;
            }
        }
        return text;
    }

    private static void writeUuid(ByteBuf out, UUID id) {
        out.writeLong(id.getMostSignificantBits()).writeLong(id.getLeastSignificantBits());
    }

    private static OptionalInt limit(long stored) {
        return stored < 0 ? OptionalInt.empty() : OptionalInt.of((int) stored);
    }

    private static void writeOptional(ByteBuf out, OptionalLong number) {
        out.writeBoolean(number.isPresent()).writeLong(number.orElse(0));
    }

    private static OptionalLong readOptional(ByteBuf in) {
        boolean isPresent = in.readBoolean();
        long number = in.readLong();
        return isPresent ? OptionalLong.of(number) : OptionalLong.empty();
    }

    /** A policy is stored with its definition last, as a field table. */
    record StoredPolicy(
            String name, NamePattern pattern, Policy.Target target, int priority, boolean operator, FieldTable table) {
        static final Codec<Policy> CODEC =
                RecordCodec.of(StoredPolicy.class).map(StoredPolicy::policy, StoredPolicy::of);

        static StoredPolicy of(Policy policy) {
            policy.declared().values().forEach(value -> requireUnicode(String.valueOf(value)));
            FieldTable table = FieldTable.of(policy.declared());
            return new StoredPolicy(
                    policy.name(), policy.pattern(), policy.target(), policy.priority(), policy.operator(), table);
        }

        Policy policy() {
            Map<String, Object> definition = new HashMap<>();
            table.toMap().forEach((key, value) -> {
                if (value != null) {
                    definition.put(key, value instanceof LongString text ? text.toString() : value);
                }
            });
            return new Policy(name, pattern, target, priority, definition, operator);
        }
    }

    /**
     * The stored form of a topic permission: its patterns as text, with the names of the user and the virtual host,
     * which are needed to compile them again.
     */
    record StoredTopicPermission(String vhost, String user, String exchange, String write, String read) {
        static final Codec<StoredTopicPermission> CODEC = RecordCodec.of(StoredTopicPermission.class);

        StoredTopicPermission(String vhost, String user, String exchange, TopicPermission permission) {
            this(vhost, user, exchange, permission.write(), permission.read());
        }

        TopicPermission permission() {
            return TopicPermission.of(user, vhost, write, read);
        }
    }
}

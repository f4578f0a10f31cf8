package io.jumpmq.cluster.link;

import io.jumpmq.broker.catalog.codec.Codec;
import io.jumpmq.broker.catalog.codec.RecordCodec;
import io.netty.buffer.ByteBuf;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The codecs for the fields of control messages between nodes. A record is encoded as its components in order, and an
 * enum as its name.
 */
public final class WireCodecs {
    public static final Codec<byte[]> BYTES = new Codec<>(Wire::writeBytes, Wire::readBytes);
    public static final Codec<String> TEXT = new Codec<>(Wire::writeString, Wire::readString);
    public static final Codec<Long> LONG = new Codec<>(ByteBuf::writeLong, ByteBuf::readLong);
    public static final Codec<Boolean> BOOLEAN = new Codec<>(ByteBuf::writeBoolean, ByteBuf::readBoolean);

    private static final Map<Type, Codec<?>> BY_TYPE = Map.of(
            String.class, TEXT,
            long.class, LONG,
            boolean.class, BOOLEAN,
            int.class, new Codec<Integer>(ByteBuf::writeInt, ByteBuf::readInt),
            UUID.class, new Codec<UUID>(Wire::writeUuid, in -> new UUID(in.readLong(), in.readLong())));

    private WireCodecs() {}

    public static <R> Codec<R> record(Class<R> type) {
        return record(type, Map.of());
    }

    /** The codec of a record in which the named components have a format of their own. */
    public static <R> Codec<R> record(Class<R> type, Map<String, Codec<?>> overrides) {
        return RecordCodec.of(type, overrides, WireCodecs::of);
    }

    public static <T> Codec<List<T>> listOf(Codec<T> item) {
        return new Codec<>(
                (out, items) -> Wire.writeList(out, items, item::write), in -> Wire.readList(in, item::read));
    }

    /** The codec of a component that is not sent, and has the given value when it is read. */
    public static Codec<@Nullable Object> omitted(@Nullable Object value) {
        return new Codec<>((out, ignored) -> {}, in -> value);
    }

    private static Codec<?> of(Type type) {
        if (type instanceof ParameterizedType generic && generic.getRawType() == List.class) {
            return listOf(of(generic.getActualTypeArguments()[0]));
        } else if (type instanceof Class<?> plain && plain.isRecord()) {
            return record(plain);
        } else if (type instanceof Class<?> plain && plain.isEnum()) {
            return byName(plain);
        }
        return Objects.requireNonNull(BY_TYPE.get(type), () -> "no wire format for " + type);
    }

    @SuppressWarnings("unchecked") // The caller has checked that it is an enum.
    private static <E extends Enum<E>> Codec<E> byName(Class<?> type) {
        return TEXT.map(name -> Enum.valueOf((Class<E>) type, name), Enum::name);
    }
}

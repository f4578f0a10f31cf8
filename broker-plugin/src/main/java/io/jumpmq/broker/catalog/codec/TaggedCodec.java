package io.jumpmq.broker.catalog.codec;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the records of a sealed interface: a tag of one byte, which identifies the record's type, then its fields.
 * Filled once, in a static initializer; after that any thread may use it.
 */
final class TaggedCodec<T> {
    private final Map<Class<?>, BiConsumer<ByteBuf, T>> writers = new HashMap<>();
    private final Map<Integer, Codec<? extends T>> readers = new HashMap<>();

    <R extends T> TaggedCodec<T> add(int tag, Class<R> type) {
        return add(tag, type, Map.of());
    }

    /** Adds a record in which the named components have a format of their own. */
    <R extends T> TaggedCodec<T> add(int tag, Class<R> type, Map<String, Codec<?>> overrides) {
        return add(tag, type, RecordCodec.of(type, overrides));
    }

    <R extends T> TaggedCodec<T> add(int tag, Class<R> type, Codec<R> codec) {
        writers.put(type, (out, value) -> codec.write(out.writeByte(tag), type.cast(value)));
        return addReadOnly(tag, codec);
    }

    /** Adds a format that only earlier versions wrote. */
    TaggedCodec<T> addReadOnly(int tag, Codec<? extends T> codec) {
        if (readers.put(tag, codec) != null) {
            throw new IllegalArgumentException("tag " + tag + " is used twice");
        }
        return this;
    }

    byte[] encode(T value) {
        ByteBuf out = Unpooled.buffer();
        Objects.requireNonNull(writers.get(value.getClass()), "a record type has no tag")
                .accept(out, value);
        return ByteBufUtil.getBytes(out);
    }

    /** Reads one record; returns null if its tag is unknown or its bytes are damaged. */
    @Nullable T decode(ByteBuf in) {
        try {
            Codec<? extends T> codec = readers.get((int) in.readUnsignedByte());
            return codec == null ? null : codec.read(in);
        } catch (RuntimeException damaged) {
            return null;
        }
    }
}

package io.jumpmq.broker.catalog.codec;

import io.netty.buffer.ByteBuf;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Writes one type of value as bytes and reads it back. Reading damaged bytes throws a {@link RuntimeException}. */
record Codec<T extends @Nullable Object>(BiConsumer<ByteBuf, T> writer, Function<ByteBuf, T> reader) {
    void write(ByteBuf out, T value) {
        writer.accept(out, value);
    }

    T read(ByteBuf in) {
        return reader.apply(in);
    }

    /** A codec for another type, which is stored as this one. */
    <U extends @Nullable Object> Codec<U> map(Function<T, U> fromStored, Function<U, T> toStored) {
        return new Codec<>((out, value) -> write(out, toStored.apply(value)), in -> fromStored.apply(read(in)));
    }

    /** One byte that says whether there is a value, then the value if there is one. */
    Codec<@Nullable T> nullable() {
        return new Codec<>(
                (out, value) -> {
                    out.writeBoolean(value != null);
                    if (value != null) {
                        write(out, value);
                    }
                },
                in -> in.readBoolean() ? read(in) : null);
    }
}

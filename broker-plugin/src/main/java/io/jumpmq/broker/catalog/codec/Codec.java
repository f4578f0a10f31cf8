package io.jumpmq.broker.catalog.codec;

import io.netty.buffer.ByteBuf;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Writes one type of value as bytes and reads it back. Reading damaged bytes throws a {@link RuntimeException}. */
public record Codec<T extends @Nullable Object>(BiConsumer<ByteBuf, T> writer, Function<ByteBuf, T> reader) {
    public void write(ByteBuf out, T value) {
        writer.accept(out, value);
    }

    public T read(ByteBuf in) {
        return reader.apply(in);
    }

    /** A codec for another type, which is stored as this one. */
    public <U extends @Nullable Object> Codec<U> map(Function<T, U> fromStored, Function<U, T> toStored) {
        return new Codec<>((out, value) -> write(out, toStored.apply(value)), in -> fromStored.apply(read(in)));
    }

    /** A codec that throws an {@link IllegalArgumentException} when it reads a value that is not valid. */
    public Codec<T> requiring(Predicate<T> isValid, String otherwise) {
        return new Codec<>(writer, in -> {
            T value = read(in);
            if (!isValid.test(value)) {
                throw new IllegalArgumentException(otherwise);
            }
            return value;
        });
    }

    /** One byte that says whether there is a value, then the value if there is one. */
    public Codec<@Nullable T> nullable() {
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

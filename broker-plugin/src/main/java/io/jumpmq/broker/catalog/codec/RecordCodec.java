package io.jumpmq.broker.catalog.codec;

import io.netty.buffer.ByteBuf;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Derives a codec from a record's declaration: its components in order, each in the format that {@link FieldCodecs} has
 * for its type. The declaration is therefore the stored format, which {@code FrozenBytesTest} pins.
 */
public final class RecordCodec<R> {
    private record Field(Method accessor, Codec<@Nullable Object> codec) {}

    private final List<Field> fields = new ArrayList<>();
    private final Constructor<R> constructor;

    static <R> Codec<R> of(Class<R> type) {
        return of(type, Map.of());
    }

    /**
     * The codec of a record in which some components have a format of their own.
     *
     * @param overrides by component name. Every nullable component needs one, since nullness is not visible at run time
     */
    static <R> Codec<R> of(Class<R> type, Map<String, Codec<?>> overrides) {
        return of(type, overrides, FieldCodecs::of);
    }

    /** As above, but {@code formats} supplies the codec for each type of component, instead of {@link FieldCodecs}. */
    public static <R> Codec<R> of(Class<R> type, Map<String, Codec<?>> overrides, Function<Type, Codec<?>> formats) {
        RecordCodec<R> codec = new RecordCodec<>(type, overrides, formats);
        return new Codec<>(codec::write, codec::read);
    }

    @SuppressWarnings("unchecked") // Each codec is chosen for its component's type.
    private RecordCodec(Class<R> type, Map<String, Codec<?>> overrides, Function<Type, Codec<?>> formats) {
        RecordComponent[] components = type.getRecordComponents();
        Map<String, Codec<?>> unused = new HashMap<>(overrides);
        for (RecordComponent component : components) {
            Codec<?> override = unused.remove(component.getName());
            Codec<?> codec = override != null ? override : formats.apply(component.getGenericType());
            Method accessor = component.getAccessor();
            accessor.setAccessible(true); // Skips the access check, which costs more than the call itself.
            fields.add(new Field(accessor, (Codec<@Nullable Object>) codec));
        }
        if (!unused.isEmpty()) {
            throw new IllegalArgumentException(type + " has no components " + unused.keySet());
        }
        try {
            constructor = type.getDeclaredConstructor(
                    Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new));
            constructor.setAccessible(true);
        } catch (NoSuchMethodException e) {
            throw unwrapped(e);
        }
    }

    private void write(ByteBuf out, R value) {
        try {
            for (Field field : fields) {
                field.codec().write(out, field.accessor().invoke(value));
            }
        } catch (ReflectiveOperationException e) {
            throw unwrapped(e);
        }
    }

    private R read(ByteBuf in) {
        @Nullable Object[] values = new Object[fields.size()];
        for (int i = 0; i < values.length; i++) {
            values[i] = fields.get(i).codec().read(in);
        }
        try {
            return constructor.newInstance(values);
        } catch (ReflectiveOperationException e) {
            throw unwrapped(e);
        }
    }

    /**
     * Unwraps an exception from a record's constructor, which indicates damaged bytes. Anything else, such as a full
     * heap, must remain an error.
     */
    public static RuntimeException unwrapped(ReflectiveOperationException e) {
        if (e instanceof InvocationTargetException && e.getCause() instanceof RuntimeException refusal) {
            return refusal;
        }
        throw e.getCause() instanceof Error error ? error : new LinkageError("cannot access a record", e);
    }
}

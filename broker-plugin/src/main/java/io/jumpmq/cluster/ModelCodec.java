package io.jumpmq.cluster;

import io.jumpmq.broker.catalog.codec.Codec;
import io.jumpmq.broker.catalog.codec.RecordCodec;
import io.netty.buffer.ByteBuf;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Derives the codec of one of MicroRaft's message or state classes (its "model") from a list of the class's properties,
 * as {@link RecordCodec} does for a record. Such a class has a getter and a setter for each property, and is its own
 * builder.
 */
final class ModelCodec<T> {
    private record Property(Method getter, Method setter, Codec<@Nullable Object> codec) {}

    private final Supplier<T> builders;
    private final Map<String, Method> methods = new HashMap<>();
    private final List<Property> properties = new ArrayList<>();

    /**
     * Creates the codec of a model class.
     *
     * @param names the encoded properties in their order, separated by spaces
     * @param formats gives the codec for each type of property
     */
    @SuppressWarnings("unchecked") // Each codec is chosen for its property's type.
    ModelCodec(Supplier<T> builders, String names, Function<Class<?>, Codec<?>> formats) {
        this.builders = builders;
        for (Method method : builders.get().getClass().getMethods()) {
            methods.put(method.getName(), method);
        }
        for (String name : names.split(" ", -1)) {
            Method getter = method((methods.containsKey("is" + name) ? "is" : "get") + name);
            Codec<?> codec = formats.apply(getter.getReturnType());
            properties.add(new Property(getter, method("set" + name), (Codec<@Nullable Object>) codec));
        }
    }

    private Method method(String name) {
        return Objects.requireNonNull(methods.get(name), name);
    }

    void write(ByteBuf out, T value) {
        try {
            for (Property property : properties) {
                property.codec.write(out, property.getter.invoke(value));
            }
        } catch (ReflectiveOperationException e) {
            throw RecordCodec.unwrapped(e);
        }
    }

    /**
     * Reads a value.
     *
     * @param given the properties that are not encoded, by name
     */
    @SuppressWarnings("unchecked") // A builder builds its own class.
    T read(ByteBuf in, Map<String, Object> given) {
        T builder = builders.get();
        try {
            for (Map.Entry<String, Object> property : given.entrySet()) {
                method("set" + property.getKey()).invoke(builder, property.getValue());
            }
            for (Property property : properties) {
                property.setter.invoke(builder, property.codec.read(in));
            }
            return (T) method("build").invoke(builder);
        } catch (ReflectiveOperationException e) {
            throw RecordCodec.unwrapped(e);
        }
    }
}

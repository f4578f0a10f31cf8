package io.jumpmq.management.http;

import com.fasterxml.jackson.databind.JsonNode;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Converts records to and from JSON documents. The API writes them and the command line reads them. Jackson's data binding is not
 * used, because its start would slow down every command.
 *
 * <ul>
 *   <li>Each component is a field with its name in snake case, in the order of the components. See also {@link Inline}.
 *   <li>Null is written as null, and an empty {@link Optional} is left out.
 *   <li>The writer may run another release, so the reader ignores unknown fields. It reads a missing field as 0, false, an empty
 *       list, an empty {@code Optional}, or else null.
 * </ul>
 */
public final class JsonRecords {
    private record Field(String name, Type type, boolean isInline, Method accessor) {}

    private record Shape(List<Field> fields, Constructor<?> constructor) {}

    private static final ClassValue<Shape> SHAPES = new ClassValue<>() {
        @Override
        protected Shape computeValue(Class<?> type) {
            return shapeOf(type);
        }
    };

    private JsonRecords() {}

    /** A record's fields as maps, lists, numbers and strings. */
    public static Map<String, @Nullable Object> write(Record value) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        for (Field field : SHAPES.get(value.getClass()).fields) {
            Object component = get(field, value);
            if (component instanceof Optional<?> optional) {
                if (optional.isEmpty()) {
                    continue;
                }
                component = optional.get();
            }
            if (field.isInline && component instanceof Record inner) {
                fields.putAll(write(inner));
            } else {
                fields.put(field.name, plain(component));
            }
        }
        return fields;
    }

    public static List<Map<String, @Nullable Object>> write(List<? extends Record> values) {
        return values.stream().map(JsonRecords::write).toList();
    }

    private static @Nullable Object plain(@Nullable Object value) {
        if (value instanceof List<?> items) {
            return items.stream().map(JsonRecords::plain).toList();
        }
        return value instanceof Record inner ? write(inner) : value;
    }

    public static <R extends Record> R read(JsonNode object, Class<R> type) {
        return type.cast(record(object, type));
    }

    public static <R extends Record> List<R> readAll(JsonNode array, Class<R> type) {
        return array.valueStream().map(item -> read(item, type)).toList();
    }

    private static Object record(JsonNode object, Class<?> type) {
        Shape shape = SHAPES.get(type);
        @Nullable Object[] components = new Object[shape.fields.size()];
        for (int i = 0; i < components.length; i++) {
            Field field = shape.fields.get(i);
            components[i] = field.isInline ? inline(object, field.type) : value(object.path(field.name), field.type);
        }
        try {
            return shape.constructor.newInstance(components);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    private static Object inline(JsonNode object, Type type) {
        if (type instanceof ParameterizedType optional) {
            Class<?> inner = (Class<?>) optional.getActualTypeArguments()[0];
            return hasAnyField(object, inner) ? Optional.of(record(object, inner)) : Optional.empty();
        }
        return record(object, (Class<?>) type);
    }

    private static boolean hasAnyField(JsonNode object, Class<?> type) {
        return SHAPES.get(type).fields.stream().anyMatch(field -> object.has(field.name));
    }

    private static @Nullable Object value(JsonNode node, Type type) {
        if (type instanceof ParameterizedType generic) {
            return container(node, generic);
        } else if (node.isNull() || node.isMissingNode()) {
            return ((Class<?>) type).isPrimitive() ? scalar(node, type) : null;
        } else if (type == Object.class) {
            return untyped(node);
        }
        return ((Class<?>) type).isRecord() ? record(node, (Class<?>) type) : scalar(node, type);
    }

    private static @Nullable Object untyped(JsonNode node) {
        if (node.isObject()) {
            return map(node, Object.class);
        } else if (node.isArray()) {
            return list(node, Object.class);
        } else if (node.isBoolean()) {
            return node.booleanValue();
        }
        return node.isNumber() ? node.numberValue() : node.textValue();
    }

    private static Object scalar(JsonNode node, Type type) {
        return switch (type.getTypeName()) {
            case "boolean" -> node.asBoolean();
            case "int", "java.lang.Integer" -> node.asInt();
            case "long", "java.lang.Long" -> node.asLong();
            case "double", "java.lang.Double" -> node.asDouble();
            case "java.lang.String" -> node.asText();
            case "int[]" -> node.valueStream().mapToInt(JsonNode::asInt).toArray();
            default -> throw new IllegalArgumentException("a document cannot have a field of the type " + type);
        };
    }

    /** Reads an {@code Optional}, a list or a map.  */
    private static @Nullable Object container(JsonNode node, ParameterizedType type) {
        Type[] arguments = type.getActualTypeArguments();
        Type element = arguments[arguments.length - 1];
        if (type.getRawType() == Optional.class) {
            return node.isMissingNode() ? Optional.empty() : Optional.ofNullable(value(node, element));
        } else if (type.getRawType() == List.class) {
            return list(node, element);
        }
        return node.isObject() ? map(node, element) : null;
    }

    private static List<@Nullable Object> list(JsonNode array, Type element) {
        List<@Nullable Object> items = new ArrayList<>();
        array.forEach(item -> items.add(value(item, element)));
        return items;
    }

    private static Map<String, @Nullable Object> map(JsonNode object, Type element) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        object.properties().forEach(entry -> map.put(entry.getKey(), value(entry.getValue(), element)));
        return map;
    }

    private static @Nullable Object get(Field field, Record value) {
        try {
            return field.accessor.invoke(value);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    private static Shape shapeOf(Class<?> type) {
        List<Field> fields = new ArrayList<>();
        List<Class<?>> types = new ArrayList<>();
        for (RecordComponent component : type.getRecordComponents()) {
            Method accessor = component.getAccessor();
            accessor.setAccessible(true); // The record need not be public.
            FieldName given = component.getAnnotation(FieldName.class);
            String name = given != null
                    ? given.value()
                    : component.getName().replaceAll("[A-Z]", "_$0").toLowerCase(Locale.ROOT);
            fields.add(
                    new Field(name, component.getGenericType(), component.isAnnotationPresent(Inline.class), accessor));
            types.add(component.getType());
        }
        try {
            Constructor<?> constructor = type.getDeclaredConstructor(types.toArray(Class<?>[]::new));
            constructor.setAccessible(true);
            return new Shape(fields, constructor);
        } catch (NoSuchMethodException e) {
            throw new IllegalStateException(e);
        }
    }
}

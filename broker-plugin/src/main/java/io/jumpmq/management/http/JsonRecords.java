package io.jumpmq.management.http;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Jackson's settings for the records that the API writes and the command line reads.
 *
 * <ul>
 *   <li>Each component is a field with its name in snake case, in the order of the components.
 *   <li>Null is written as null, and an empty {@link Optional} is left out.
 *   <li>The writer may run another release, so the reader ignores unknown fields. It reads a missing field as 0, false, an empty
 *       list, an empty {@code Optional}, or else null.
 * </ul>
 */
public final class JsonRecords {
    private static final ObjectMapper MAPPER = JsonMapper.builder()
            .addModule(new Jdk8Module())
            .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
            .visibility(PropertyAccessor.IS_GETTER, Visibility.NONE)
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .withConfigOverride(
                    Optional.class,
                    type -> type.setIncludeAsProperty(JsonInclude.Value.construct(Include.NON_ABSENT, null)))
            .withConfigOverride(List.class, type -> type.setSetterInfo(JsonSetter.Value.forValueNulls(Nulls.AS_EMPTY)))
            .build();

    private static final TypeReference<Map<String, @Nullable Object>> FIELDS = new TypeReference<>() {};

    private JsonRecords() {}

    /** A record's fields as maps, lists, numbers and strings. */
    public static Map<String, @Nullable Object> write(Record value) {
        return MAPPER.convertValue(value, FIELDS);
    }

    public static List<Map<String, @Nullable Object>> write(List<? extends Record> values) {
        return values.stream().map(JsonRecords::write).toList();
    }

    public static <R extends Record> R read(JsonNode object, Class<R> type) {
        try {
            return MAPPER.treeToValue(object.isMissingNode() ? MAPPER.nullNode() : object, type);
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    public static <R extends Record> List<R> readAll(JsonNode array, Class<R> type) {
        return array.valueStream().map(item -> read(item, type)).toList();
    }
}

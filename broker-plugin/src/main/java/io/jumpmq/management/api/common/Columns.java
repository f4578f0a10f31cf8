package io.jumpmq.management.api.common;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A selection of a document's fields, as in the parameter {@code columns}. A path with dots, such as {@code
 * message_stats.publish_details.rate}, selects a nested field.
 */
public final class Columns {
    static final Columns ALL = new Columns(List.of());

    /** The steps of each path; no paths if all fields are selected. */
    private final List<List<String>> paths;

    private Columns(List<List<String>> paths) {
        this.paths = paths;
    }

    /** Selects these paths, or all fields if there are none. */
    public static Columns of(Collection<String> paths) {
        return new Columns(paths.stream().map(Columns::steps).toList());
    }

    static List<String> steps(String path) {
        return List.of(path.split("\\.", -1));
    }

    /** Selects these paths too. */
    public Columns and(Collection<String> more) {
        return isAll()
                ? this
                : new Columns(
                        Stream.concat(paths.stream(), of(more).paths.stream()).toList());
    }

    boolean isAll() {
        return paths.isEmpty();
    }

    /** The outermost fields that the paths begin with; none if all fields are selected. */
    public List<String> fields() {
        return paths.stream().map(path -> path.get(0)).distinct().toList();
    }

    /** Whether one of these outermost fields, or a part of it, is selected. */
    public boolean hasAny(Collection<String> fields) {
        return isAll() || paths.stream().anyMatch(path -> fields.contains(path.get(0)));
    }

    /** Reduces a document to the selected fields, in the order of the paths. */
    Map<String, @Nullable Object> select(Map<String, @Nullable Object> document) {
        if (isAll()) {
            return document;
        }
        Map<String, @Nullable Object> some = new LinkedHashMap<>();
        for (List<String> path : paths) {
            Object value = valueAt(document, path);
            if (value != null || (path.size() == 1 && document.containsKey(path.get(0)))) {
                put(some, path, value);
            }
        }
        return some;
    }

    static @Nullable Object valueAt(Map<?, ?> document, List<String> path) {
        Object value = document;
        for (String step : path) {
            value = value instanceof Map<?, ?> map ? map.get(step) : null;
        }
        return value;
    }

    /** Sets a field. It copies the nested objects on the path, because they may be shared and immutable. */
    static void put(Map<String, @Nullable Object> document, List<String> path, @Nullable Object value) {
        Map<String, @Nullable Object> into = document;
        for (String step : path.subList(0, path.size() - 1)) {
            Map<String, @Nullable Object> inner = new LinkedHashMap<>();
            if (into.get(step) instanceof Map<?, ?> there) {
                there.forEach((key, old) -> inner.put(String.valueOf(key), old));
            }
            into.put(step, inner);
            into = inner;
        }
        into.put(path.get(path.size() - 1), value);
    }
}

package io.jumpmq.management.api.common;

import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.security.NamePattern;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Implements RabbitMQ's list parameters: {@code page}, {@code page_size}, {@code name} with {@code use_regex}, {@code
 * sort} with {@code sort_reverse}, and {@code columns}. Documents are built only for the items on the requested page,
 * unless sorting needs the fields of all items.
 */
public final class Listing {
    private static final int DEFAULT_PAGE_SIZE = 100;
    private static final int LARGEST_PAGE = 500;

    /** A page size that is larger than any list. */
    private static final int ALL = 1 << 30;

    /**
     * The query parameter that marks a request for one node's items of a cluster-wide list. Such a request may exceed
     * the largest page size, because it covers several pages.
     */
    private static final String PART = "part";

    private static final long BYTES_PER_FIELD = 64;

    /** An object's own map and hash table take as much as this many fields. */
    private static final int FIELDS_PER_OBJECT = 2;

    /** What a queue's whole document takes while it is built. One from another node is text, a tree and maps at once. */
    public static final long BYTES_PER_QUEUE = 24_000;

    /** One batch of queues takes at most this fraction of the memory that its request may use. */
    private static final int BATCHES_PER_LIMIT = 16;

    /** The length limits of {@code sort} and {@code columns}, which are evaluated for each item. */
    private static final int MAX_SORT_CHARACTERS = 255;

    private static final int MAX_COLUMNS_CHARACTERS = 4_096;

    /**
     * The limit on CPU time for filtering a list by a regular expression. {@link NamePattern} limits only the work for
     * one name.
     */
    private static final long MAX_FILTER_NANOS = TimeUnit.SECONDS.toNanos(2);

    private Listing() {}

    private static @Nullable String parameter(Call call, String name, int maxCharacters) {
        String value = call.query(name);
        if (value != null && value.length() > maxCharacters) {
            throw HttpError.badRequest(name + " must not be longer than " + maxCharacters + " characters");
        }
        return value;
    }

    /**
     * Filters, sorts and pages a list as the request asks.
     *
     * @param name the text that the parameter {@code name} filters by, and the default sort key
     */
    public static <T> Answer of(
            Call call, List<T> all, Function<T, String> name, Function<T, Map<String, @Nullable Object>> document) {
        return of(call, all, Comparator.comparing(name), name, document);
    }

    /**
     * Filters, sorts and pages a list as the request asks.
     *
     * @param order the order if the request has no {@code sort}
     * @param name the text that the parameter {@code name} filters by
     */
    public static <T> Answer of(
            Call call,
            List<T> all,
            Comparator<T> order,
            Function<T, String> name,
            Function<T, Map<String, @Nullable Object>> document) {
        return together(call, all, order, name, item -> List.of(name.apply(item)), oneByOne(call, document));
    }

    /**
     * As {@link #of(Call, List, Function, Function)}, for items that have several names.
     *
     * @param names an item's names, of which one must match the parameter {@code name}
     */
    public static <T> Answer found(
            Call call,
            List<T> all,
            Function<T, String> name,
            Function<T, List<String>> names,
            Function<T, Map<String, @Nullable Object>> document) {
        return together(call, all, Comparator.comparing(name), name, names, oneByOne(call, document));
    }

    private static <T> Function<List<T>, List<Map<String, @Nullable Object>>> oneByOne(
            Call call, Function<T, Map<String, @Nullable Object>> document) {
        return items -> {
            List<String> needed = neededFields(call);
            List<Map<String, @Nullable Object>> documents = new ArrayList<>();
            for (T item : items) {
                documents.add(keep(call, document.apply(item), needed));
            }
            return documents;
        };
    }

    /** Reduces a document to the {@link #neededFields}, and reserves the memory for those. */
    private static Map<String, @Nullable Object> keep(
            Call call, Map<String, @Nullable Object> whole, List<String> needed) {
        Map<String, @Nullable Object> kept = needed.isEmpty() ? whole : only(whole, needed);
        call.memory().add(BYTES_PER_FIELD * fields(kept));
        return kept;
    }

    /** The outermost fields that the response shows or is sorted by; empty if it shows all. */
    private static List<String> neededFields(Call call) {
        String columns = parameter(call, "columns", MAX_COLUMNS_CHARACTERS);
        if (columns == null || columns.isEmpty()) {
            return List.of();
        }
        String sort = parameter(call, "sort", MAX_SORT_CHARACTERS);
        return Stream.concat(Arrays.stream(columns.split(",", -1)), Stream.ofNullable(sort))
                .map(path -> path.split("\\.", -1)[0])
                .distinct()
                .toList();
    }

    private static long fields(@Nullable Object value) {
        Collection<?> inner = value instanceof Map<?, ?> map
                ? map.values()
                : value instanceof Collection<?> items ? items : List.of();
        long count = value instanceof Map ? 1 + FIELDS_PER_OBJECT : 1;
        for (Object field : inner) {
            count += fields(field);
        }
        return count;
    }

    /**
     * As {@link #of(Call, List, Comparator, Function, Function)}, for queues, whose documents are built in batches.
     * Only one batch at a time has all its fields.
     */
    public static <T> Answer together(
            Call call,
            List<T> all,
            Comparator<T> order,
            Function<T, String> name,
            Function<List<T>, List<Map<String, @Nullable Object>>> documents) {
        return together(call, all, order, name, item -> List.of(name.apply(item)), items -> {
            long fitting = call.memory().limitBytes() / BATCHES_PER_LIMIT / BYTES_PER_QUEUE;
            int batch = (int) Math.min(items.size(), Math.max(1, fitting));
            call.memory().add(BYTES_PER_QUEUE * batch);
            List<String> needed = neededFields(call);
            List<Map<String, @Nullable Object>> kept = new ArrayList<>();
            for (int from = 0; from < items.size(); from += batch) {
                documents
                        .apply(items.subList(from, Math.min(items.size(), from + batch)))
                        .forEach(whole -> kept.add(keep(call, whole, needed)));
            }
            return kept;
        });
    }

    private static <T> Answer together(
            Call call,
            List<T> all,
            Comparator<T> order,
            Function<T, String> name,
            Function<T, List<String>> names,
            Function<List<T>, List<Map<String, @Nullable Object>>> documents) {
        Paging paging = paging(call);
        List<T> filtered = new ArrayList<>();
        Predicate<String> filter = filter(call);
        for (T item : all) {
            if (names.apply(item).stream().anyMatch(filter)) {
                filtered.add(item);
            }
        }
        String sort = parameter(call, "sort", MAX_SORT_CHARACTERS);
        boolean reverse = "true".equals(call.query("sort_reverse"));
        if (sort == null || sort.isEmpty() || sort.equals("name")) {
            filtered.sort("name".equals(sort) ? Comparator.comparing(name) : order);
            if (reverse) {
                Collections.reverse(filtered);
            }
            List<Map<String, @Nullable Object>> items = documents.apply(paging.of(filtered));
            return paging.answer(columns(call, items), filtered.size(), all.size());
        }
        List<Map<String, @Nullable Object>> sorted = new ArrayList<>(documents.apply(filtered));
        sorted.sort(Comparator.comparing(item -> at(item, sort), Listing::compare));
        if (reverse) {
            Collections.reverse(sorted);
        }
        return paging.answer(columns(call, paging.of(sorted)), filtered.size(), all.size());
    }

    // Lists that are merged from several nodes.

    /**
     * The request that asks one node for its own items of a cluster-wide list. It covers all items up to the end of the
     * requested page.
     */
    public static Call ofPart(Call call) {
        Paging paging = paging(call);
        Map<String, @Nullable String> other = new LinkedHashMap<>();
        other.put("columns", null);
        if (paging.page > 0) {
            other.put("page", "1");
            other.put("page_size", Integer.toString(paging.page * paging.size));
            other.put(PART, "true");
        }
        return call.asking(other);
    }

    /** As {@link #ofPart(Call)}, for only the fields that {@link #merged} needs, since a late page covers many items. */
    static Call ofPart(Call call, List<String> order) {
        List<String> needed = neededFields(call);
        String columns = String.join(",", needed) + "," + String.join(",", order);
        return needed.isEmpty() || columns.length() > MAX_COLUMNS_CHARACTERS
                ? ofPart(call)
                : ofPart(call).asking(Collections.singletonMap("columns", columns));
    }

    /**
     * The request to send to each node for items that all nodes have. It asks for the requested page if the order is the default
     * one, and otherwise for all items that pass the filter.
     */
    static Call ofShared(Call call) {
        if (isPageInDefaultOrder(call)) {
            return call.asking(Collections.singletonMap("columns", null));
        }
        Map<String, @Nullable String> other = new LinkedHashMap<>();
        other.put("columns", null);
        other.put("sort", null);
        other.put("page", "1");
        other.put("page_size", Integer.toString(ALL));
        other.put(PART, "true");
        return call.asking(other);
    }

    private static boolean isPageInDefaultOrder(Call call) {
        return paging(call).page > 0 && call.query("sort") == null;
    }

    /** Responds with the sum of the nodes' answers to {@link #ofShared}. */
    static Answer shared(Call call, ScatterGather.Part sum, List<String> order) {
        if (!isPageInDefaultOrder(call)) {
            return merged(call, List.of(sum), order);
        }
        Map<String, @Nullable Object> page = map(sum.document());
        return paging(call)
                .answer(
                        columns(call, maps(page.get("items"))),
                        count(page, "filtered_count"),
                        count(page, "total_count"));
    }

    /**
     * Merges the items that the nodes have returned, then sorts and pages them as the request asks.
     *
     * @param order the fields to sort by if the request has no {@code sort}
     */
    public static Answer merged(Call call, List<ScatterGather.Part> parts, List<String> order) {
        List<Map<String, @Nullable Object>> all = new ArrayList<>();
        int filtered = 0;
        int total = 0;
        for (ScatterGather.Part part : parts) {
            if (part.document() instanceof Map<?, ?> page) {
                all.addAll(maps(page.get("items")));
                filtered += count(page, "filtered_count");
                total += count(page, "total_count");
            } else {
                all.addAll(maps(part.document()));
            }
        }
        String sort = parameter(call, "sort", MAX_SORT_CHARACTERS);
        List<String> fields = sort == null || sort.isEmpty() || sort.equals("name") ? order : List.of(sort);
        Comparator<Map<String, @Nullable Object>> comparator = fields.stream()
                .map(Listing::by)
                .reduce(Comparator::thenComparing)
                .orElseThrow();
        all.sort("true".equals(call.query("sort_reverse")) ? comparator.reversed() : comparator);
        Paging paging = paging(call);
        return paging.answer(columns(call, paging.of(all)), filtered, total);
    }

    private static Comparator<Map<String, @Nullable Object>> by(String field) {
        return Comparator.comparing(item -> at(item, field), Listing::compare);
    }

    private static int count(Map<?, ?> page, String field) {
        return page.get(field) instanceof Number number ? number.intValue() : 0;
    }

    /** Casts a document to a map; null gives an empty map. */
    @SuppressWarnings("unchecked") // JSON objects are such maps.
    public static Map<String, @Nullable Object> map(@Nullable Object document) {
        return document == null ? Map.of() : (Map<String, @Nullable Object>) document;
    }

    /** Casts a list of documents; null gives an empty list. */
    @SuppressWarnings("unchecked") // JSON objects are such maps.
    public static List<Map<String, @Nullable Object>> maps(@Nullable Object list) {
        return list == null ? List.of() : (List<Map<String, @Nullable Object>>) list;
    }

    /** A document's whole number; 0 if it lacks the field. */
    public static long number(Map<String, @Nullable Object> document, String field) {
        return document.get(field) instanceof Number number ? number.longValue() : 0;
    }

    /** Responds with one document, reduced to the requested {@code columns}. */
    public static Answer of(Call call, Map<String, @Nullable Object> document) {
        return Answer.of(columns(call, List.of(document)).get(0));
    }

    private static Predicate<String> filter(Call call) {
        String name = call.query("name");
        if (name == null || name.isEmpty()) {
            return any -> true;
        }
        if ("true".equals(call.query("use_regex"))) {
            try {
                NamePattern pattern = NamePattern.ofAnyCase(name);
                ThreadMXBean threads = ManagementFactory.getThreadMXBean();
                long deadline = threads.getCurrentThreadCpuTime() + MAX_FILTER_NANOS;
                return text -> {
                    if (threads.getCurrentThreadCpuTime() > deadline) {
                        throw HttpError.badRequest("the pattern takes too long to match all names: simplify it");
                    }
                    try {
                        return pattern.search(text);
                    } catch (NamePattern.TooCostlyException e) {
                        throw HttpError.badRequest(String.valueOf(e.getMessage()));
                    }
                };
            } catch (PatternSyntaxException e) {
                throw HttpError.badRequest("name is not a valid regular expression: " + e.getDescription());
            }
        }
        String part = name.toLowerCase(Locale.ROOT);
        return text -> text.toLowerCase(Locale.ROOT).contains(part);
    }

    /** The value of a field, which may be nested, such as {@code message_stats.publish_details.rate}. */
    private static @Nullable Object at(Map<?, ?> document, String path) {
        Object value = document;
        for (String step : path.split("\\.", -1)) {
            value = value instanceof Map<?, ?> map ? map.get(step) : null;
        }
        return value;
    }

    /** Missing values sort first. Numbers are compared by value, and everything else as text. */
    private static int compare(@Nullable Object a, @Nullable Object b) {
        if (a == null || b == null) {
            return a == null ? (b == null ? 0 : -1) : 1;
        }
        return a instanceof Number one && b instanceof Number other
                ? Double.compare(one.doubleValue(), other.doubleValue())
                : a.toString().compareTo(b.toString());
    }

    /** Whether the response shows one of these fields of its items, or is sorted by one. */
    public static boolean needsAny(Call call, List<String> fields) {
        String columns = parameter(call, "columns", MAX_COLUMNS_CHARACTERS);
        return columns == null
                || columns.isEmpty()
                || Arrays.stream((columns + "," + parameter(call, "sort", MAX_SORT_CHARACTERS)).split(",", -1))
                        .anyMatch(path -> fields.contains(path.split("\\.", -1)[0]));
    }

    private static List<Map<String, @Nullable Object>> columns(Call call, List<Map<String, @Nullable Object>> items) {
        String columns = parameter(call, "columns", MAX_COLUMNS_CHARACTERS);
        if (columns == null || columns.isEmpty()) {
            return items;
        }
        List<String> wanted = Arrays.asList(columns.split(",", -1));
        return items.stream().map(item -> only(item, wanted)).toList();
    }

    private static Map<String, @Nullable Object> only(Map<String, @Nullable Object> item, List<String> wanted) {
        Map<String, @Nullable Object> some = new LinkedHashMap<>();
        for (String path : wanted) {
            String[] steps = path.split("\\.", -1);
            if (at(item, path) == null && !item.containsKey(path)) {
                continue;
            }
            Map<String, @Nullable Object> into = some;
            for (int i = 0; i < steps.length - 1; i++) {
                into = inner(into, steps[i]);
            }
            into.put(steps[steps.length - 1], at(item, path));
        }
        return some;
    }

    /**
     * Returns a writable object under this name. An object that is already there is copied, because it may belong to
     * the listed item and be immutable.
     */
    private static Map<String, @Nullable Object> inner(Map<String, @Nullable Object> into, String name) {
        Map<String, @Nullable Object> inner = new LinkedHashMap<>();
        if (into.get(name) instanceof Map<?, ?> there) {
            there.forEach((key, value) -> inner.put(String.valueOf(key), value));
        }
        into.put(name, inner);
        return inner;
    }

    private static Paging paging(Call call) {
        if (call.query("page") == null && call.query("page_size") == null) {
            return new Paging(0, 0);
        }
        try {
            String page = call.query("page");
            String size = call.query("page_size");
            Paging paging = new Paging(
                    page == null ? 1 : Integer.parseInt(page),
                    size == null ? DEFAULT_PAGE_SIZE : Integer.parseInt(size));
            if (paging.page >= 1 && paging.size >= 1 && (paging.size <= LARGEST_PAGE || call.asks(PART))) {
                return paging;
            }
        } catch (NumberFormatException e) {
            // The error is thrown below.
        }
        throw HttpError.badRequest("Pagination parameters are invalid");
    }

    /**
     * The requested page.
     *
     * @param page its number, starting at 1; 0 means all items, as a plain array
     */
    private record Paging(int page, int size) {
        <T> List<T> of(List<T> all) {
            if (page == 0) {
                return all;
            }
            int pages = Math.max(1, (all.size() + size - 1) / size);
            if (page > pages) {
                throw new HttpError(
                        400,
                        "page_out_of_range",
                        "Page out of range, page: " + page + " page size: " + size + ", len: " + all.size());
            }
            return all.subList((page - 1) * size, Math.min(all.size(), page * size));
        }

        Answer answer(List<Map<String, @Nullable Object>> items, int filtered, int total) {
            if (page == 0) {
                return Answer.of(items);
            }
            Map<String, Object> document = new LinkedHashMap<>();
            document.put("filtered_count", filtered);
            document.put("item_count", items.size());
            document.put("items", items);
            document.put("page", page);
            document.put("page_count", (filtered + size - 1) / size);
            document.put("page_size", size);
            document.put("total_count", total);
            return Answer.of(document);
        }
    }
}

package io.jumpmq.management.api.common;

import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.security.NamePattern;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Implements RabbitMQ's list parameters: {@code page}, {@code page_size}, {@code name} with {@code use_regex}, {@code
 * sort} with {@code sort_reverse}, and {@code columns}. A list keeps only its items and their sort keys. The documents
 * of the requested page are built while the {@link ListResponse} is written.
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

    /** The length limits of {@code sort} and {@code columns}, which are evaluated for each item. */
    private static final int MAX_SORT_CHARACTERS = 255;

    private static final int MAX_COLUMNS_CHARACTERS = 4_096;

    /**
     * The limit on CPU time for filtering a list by a regular expression. {@link NamePattern} limits only the work for
     * one name.
     */
    private static final long MAX_FILTER_NANOS = TimeUnit.SECONDS.toNanos(2);

    private Listing() {}

    /** Builds the documents of a list. */
    public interface Source<T> {
        /** The items' documents in their order, each with at least the needed fields. The stream should build them lazily. */
        Stream<Map<String, @Nullable Object>> documents(List<T> items, Columns needed);
    }

    private record Keyed<T>(T item, @Nullable Object key) {}

    /** The fields that the request asks for. */
    public static Columns columns(Call call) {
        String columns = parameter(call, "columns", MAX_COLUMNS_CHARACTERS);
        return columns == null || columns.isEmpty() ? Columns.ALL : Columns.of(List.of(columns.split(",", -1)));
    }

    /** The fields that the response shows or is sorted by. */
    private static Columns needed(Call call) {
        String sort = parameter(call, "sort", MAX_SORT_CHARACTERS);
        return sort == null ? columns(call) : columns(call).and(List.of(sort));
    }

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
        return from(call, all, order, name, oneByOne(document));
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
        return from(call, all, Comparator.comparing(name), name, names, oneByOne(document));
    }

    private static <T> Source<T> oneByOne(Function<T, Map<String, @Nullable Object>> document) {
        return (items, needed) -> items.stream().map(document);
    }

    /** As {@link #of(Call, List, Comparator, Function, Function)}, for documents whose source can leave out fields. */
    public static <T> Answer from(
            Call call, List<T> all, Comparator<T> order, Function<T, String> name, Source<T> source) {
        return from(call, all, order, name, item -> List.of(name.apply(item)), source);
    }

    private static <T> Answer from(
            Call call,
            List<T> all,
            Comparator<T> order,
            Function<T, String> name,
            Function<T, List<String>> names,
            Source<T> source) {
        Paging paging = paging(call);
        Columns columns = columns(call);
        List<T> filtered = new ArrayList<>(all);
        filter(call)
                .ifPresent(filter ->
                        filtered.removeIf(item -> names.apply(item).stream().noneMatch(filter)));
        String sort = parameter(call, "sort", MAX_SORT_CHARACTERS);
        Stream<Map<String, @Nullable Object>> documents;
        if (sort == null || sort.isEmpty() || sort.equals("name")) {
            sort(call, filtered, "name".equals(sort) ? Comparator.comparing(name) : order);
            documents = source.documents(paging.of(filtered), columns);
        } else {
            documents = sortedBy(call, sort, filtered, source);
        }
        int shown = paging.of(filtered).size();
        return Answer.of(new ListResponse(
                documents.map(columns::select).iterator(),
                items -> paging.document(items, shown, filtered.size(), all.size()),
                call.memory()));
    }

    private static <T> void sort(Call call, List<T> items, Comparator<T> order) {
        items.sort(order);
        if ("true".equals(call.query("sort_reverse"))) {
            Collections.reverse(items);
        }
    }

    /**
     * The requested page of a list that is sorted by a field. Each document shows the value by which it was sorted, even if
     * that has changed since, so that the list is in order.
     */
    private static <T> Stream<Map<String, @Nullable Object>> sortedBy(
            Call call, String field, List<T> items, Source<T> source) {
        List<String> path = Columns.steps(field);
        List<Keyed<T>> keyed = new ArrayList<>(items.size());
        source.documents(items, Columns.of(List.of(field))).forEachOrdered(document -> {
            Object key = Columns.valueAt(document, path);
            call.memory().add(ListResponse.sizeOf(key));
            keyed.add(new Keyed<>(items.get(keyed.size()), key));
        });
        sort(call, keyed, (a, b) -> compare(a.key, b.key));
        List<Keyed<T>> page = paging(call).of(keyed);
        Iterator<Keyed<T>> keys = page.iterator();
        return source.documents(page.stream().map(Keyed::item).toList(), columns(call))
                .map(document -> withValue(document, path, keys.next().key));
    }

    private static Map<String, @Nullable Object> withValue(
            Map<String, @Nullable Object> document, List<String> path, @Nullable Object value) {
        if (Objects.equals(Columns.valueAt(document, path), value)) {
            return document;
        }
        Map<String, @Nullable Object> copy = new LinkedHashMap<>(document);
        Columns.put(copy, path, value);
        return copy;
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
        List<String> needed = needed(call).fields();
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
                        select(call, maps(page.get("items"))),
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
        return paging.answer(select(call, paging.of(all)), filtered, total);
    }

    private static Comparator<Map<String, @Nullable Object>> by(String field) {
        List<String> path = Columns.steps(field);
        return Comparator.comparing(item -> Columns.valueAt(item, path), Listing::compare);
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
        return Answer.of(columns(call).select(document));
    }

    private static Optional<Predicate<String>> filter(Call call) {
        String name = call.query("name");
        if (name == null || name.isEmpty()) {
            return Optional.empty();
        }
        if ("true".equals(call.query("use_regex"))) {
            try {
                NamePattern pattern = NamePattern.ofAnyCase(name);
                ThreadMXBean threads = ManagementFactory.getThreadMXBean();
                long deadline = threads.getCurrentThreadCpuTime() + MAX_FILTER_NANOS;
                return Optional.of(text -> {
                    if (threads.getCurrentThreadCpuTime() > deadline) {
                        throw HttpError.badRequest("the pattern takes too long to match all names: simplify it");
                    }
                    try {
                        return pattern.search(text);
                    } catch (NamePattern.TooCostlyException e) {
                        throw HttpError.badRequest(String.valueOf(e.getMessage()));
                    }
                });
            } catch (PatternSyntaxException e) {
                throw HttpError.badRequest("name is not a valid regular expression: " + e.getDescription());
            }
        }
        String part = name.toLowerCase(Locale.ROOT);
        return Optional.of(text -> text.toLowerCase(Locale.ROOT).contains(part));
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
        return needed(call).hasAny(fields);
    }

    private static List<Map<String, @Nullable Object>> select(Call call, List<Map<String, @Nullable Object>> items) {
        return items.stream().map(columns(call)::select).toList();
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
            return Answer.of(document(items, items.size(), filtered, total));
        }

        Object document(Object items, int shown, int filtered, int total) {
            if (page == 0) {
                return items;
            }
            Map<String, Object> document = new LinkedHashMap<>();
            document.put("filtered_count", filtered);
            document.put("item_count", shown);
            document.put("items", items);
            document.put("page", page);
            document.put("page_count", (filtered + size - 1) / size);
            document.put("page_size", size);
            document.put("total_count", total);
            return document;
        }
    }
}

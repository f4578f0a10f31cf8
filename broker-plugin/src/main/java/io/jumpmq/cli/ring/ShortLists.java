package io.jumpmq.cli.ring;

import io.jumpmq.cli.common.Table;
import io.jumpmq.text.Amounts;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Keeps the reports on a large ring to about one screen. A short list is always printed whole. */
final class ShortLists {
    /** The number of rows that remain of a long list. */
    static final int KEPT = 5;

    private static final int MAX_WHOLE = 12;

    private ShortLists() {}

    static boolean isLong(Collection<?> rows) {
        return rows.size() > MAX_WHOLE;
    }

    /** The line after a list that lacks this many rows; empty if it lacks none. */
    static String rest(int omitted, String noun) {
        return omitted == 0 ? "" : "and " + Amounts.counted(omitted, "more " + noun) + " (--format json lists all)\n";
    }

    /** The first few of these names. */
    static String names(List<String> names) {
        return RingReport.printable(names.stream().limit(KEPT).collect(Collectors.joining(", ")))
                + (names.size() > KEPT ? " and " + (names.size() - KEPT) + " more" : "");
    }

    /**
     * Formats a table with a row for each destination. On a large ring, destinations with the same values share a row.
     *
     * @param destinations the most important first
     */
    static String table(Table table, Collection<String> destinations, Function<String, List<String>> values) {
        if (!isLong(destinations)) {
            destinations.forEach(name -> add(table, RingReport.cell(name), values.apply(name)));
            return table.text();
        }
        Map<List<String>, List<String>> groups = destinations.stream()
                .collect(Collectors.groupingBy(
                        values, LinkedHashMap::new, Collectors.mapping(RingFile::shown, Collectors.toList())));
        groups.entrySet().stream()
                .limit(MAX_WHOLE)
                .forEach(group -> add(table, names(group.getValue()), group.getKey()));
        return table.text()
                + rest(
                        groups.values().stream()
                                .skip(MAX_WHOLE)
                                .mapToInt(List::size)
                                .sum(),
                        "destination");
    }

    private static void add(Table table, String name, List<String> values) {
        table.add(Stream.concat(Stream.of(name), values.stream()).toList());
    }
}

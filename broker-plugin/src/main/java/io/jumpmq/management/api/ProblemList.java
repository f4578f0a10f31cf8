package io.jumpmq.management.api;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The problems of the whole cluster, as one user sees them.
 *
 * @param rows the most serious first
 * @param omitted the number of further rows
 * @param unanswered the nodes whose problems are not all known
 * @param remembered the ended problems that the other nodes have reported, if they were asked for
 */
record ProblemList(
        List<Map<String, @Nullable Object>> rows,
        long omitted,
        List<String> unanswered,
        List<Map<String, @Nullable Object>> remembered) {}

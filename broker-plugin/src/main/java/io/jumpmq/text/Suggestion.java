package io.jumpmq.text;

import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.commons.text.similarity.DamerauLevenshteinDistance;

/** Suggests the closest known word for a misspelled one. */
public final class Suggestion {
    private Suggestion() {}

    /** Returns a suffix such as "; did you mean 'show'?", or an empty string if no known word is close. */
    public static String of(String given, Collection<String> known) {
        return of(given, known, Map.of(), word -> true);
    }

    /**
     * Also considers words that belong to another command. A known word wins over one of those that is equally close.
     *
     * @param elsewhere the whole command to suggest for each such word
     * @param isOffered whether the closest word may be suggested. If it may not, there is no suggestion, because the
     *     next closest is unlikely to be what the user meant
     */
    public static String of(
            String given, Collection<String> known, Map<String, String> elsewhere, Predicate<String> isOffered) {
        return Stream.concat(known.stream(), elsewhere.keySet().stream().sorted())
                .filter(word -> isNear(given, word))
                .min(Comparator.comparingInt(word -> distance(given, word)))
                .filter(isOffered)
                .map(word -> "; did you mean '" + (known.contains(word) ? word : elsewhere.get(word)) + "'?")
                .orElse("");
    }

    /** Whether a word differs from a known one in at most a third of its letters. One difference is always allowed. */
    public static boolean isNear(String given, String known) {
        int near = Math.max(1, given.length() / 3);
        return Math.abs(given.length() - known.length()) <= near && distance(given, known) <= near;
    }

    /** The edit distance, in which a swap of adjacent letters is one edit. */
    private static int distance(String a, String b) {
        return new DamerauLevenshteinDistance().apply(a, b);
    }
}

package io.jumpmq.text;

import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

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

    /**
     * The edit distance: insertions, deletions, substitutions and swaps of adjacent letters (optimal string alignment).
     */
    static int distance(String a, String b) {
        int[] beforeLast = new int[0];
        int[] last = new int[b.length() + 1];
        for (int j = 0; j <= b.length(); j++) {
            last[j] = j;
        }
        for (int i = 1; i <= a.length(); i++) {
            int[] row = new int[b.length() + 1];
            row[0] = i;
            for (int j = 1; j <= b.length(); j++) {
                int other = a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1;
                row[j] = Math.min(Math.min(last[j], row[j - 1]) + 1, last[j - 1] + other);
                if (i > 1 && j > 1 && a.charAt(i - 1) == b.charAt(j - 2) && a.charAt(i - 2) == b.charAt(j - 1)) {
                    row[j] = Math.min(row[j], beforeLast[j - 2] + 1);
                }
            }
            beforeLast = last;
            last = row;
        }
        return last[b.length()];
    }
}

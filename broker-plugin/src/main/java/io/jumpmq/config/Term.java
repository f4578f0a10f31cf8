package io.jumpmq.config;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An Erlang term, with only the distinctions that settings need.
 *
 * @param text of an atom, number, string or binary; null for any other term
 * @param items of a list or tuple; a map is a list of pairs
 */
record Term(Shape shape, @Nullable String text, List<Term> items) {
    /** Stands for a term that has no text: a function or raw bytes. */
    static final Term OPAQUE = new Term(Shape.SINGLE, null, List.of());

    enum Shape {
        SINGLE,
        LIST,
        TUPLE
    }

    static Term of(String text) {
        return new Term(Shape.SINGLE, text, List.of());
    }

    static Term list(List<Term> items) {
        return new Term(Shape.LIST, null, items);
    }

    static Term tuple(List<Term> items) {
        return new Term(Shape.TUPLE, null, items);
    }

    boolean isList() {
        return shape == Shape.LIST;
    }

    boolean isTuple() {
        return shape == Shape.TUPLE;
    }

    boolean isListOfTexts() {
        return isList() && items.stream().allMatch(item -> item.text != null);
    }

    /** Whether this is <code>{name, Value}</code>. */
    boolean isProperty() {
        return isTuple() && items.size() == 2 && items.get(0).text != null;
    }

    /** The name in <code>{name, Value}</code>. Call it only if {@link #isProperty} is true. */
    String name() {
        return String.valueOf(items.get(0).text);
    }

    /** The value in <code>{name, Value}</code>. Call it only if {@link #isProperty} is true. */
    Term value() {
        return items.get(1);
    }

    List<String> texts() {
        return items.stream().map(item -> String.valueOf(item.text)).toList();
    }
}

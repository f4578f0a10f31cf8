package io.jumpmq.management.api.rings.document;

import java.util.List;

/** For each queue that lost keys in a change, a position above all its older messages: the document of {@code /marks}. */
public record DrainMarks(List<Mark> queues) {
    public record Mark(String name, long position) {}
}

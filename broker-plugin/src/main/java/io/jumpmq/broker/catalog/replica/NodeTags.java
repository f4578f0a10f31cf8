package io.jumpmq.broker.catalog.replica;

import io.jumpmq.value.FieldTable;
import io.jumpmq.value.ShortString;
import java.util.Map;
import java.util.TreeMap;

/**
 * The settings of one node that all nodes need in order to choose the same placement for replicas.
 *
 * @param values its {@code node_tags}, as texts in the order of their names
 * @param placementTag its {@code quorum_queue.member_placement_tag}; empty if that is not set
 */
public record NodeTags(FieldTable values, String placementTag) {
    public static final NodeTags NONE = new NodeTags(FieldTable.EMPTY, "");

    private static final int MAX_TAGS = 64;

    /**
     * Reads the tags from settings. A tag with an empty value is omitted, since configuration templates produce those
     * for a missing label.
     *
     * @throws IllegalArgumentException if the tags are too many or too long
     */
    public static NodeTags of(Map<String, String> values, String placementTag) {
        Map<String, String> sorted = new TreeMap<>(values);
        sorted.values().removeIf(String::isEmpty);
        if (sorted.size() > MAX_TAGS) {
            throw new IllegalArgumentException(
                    "node_tags: " + sorted.size() + " tags are set, but the limit is " + MAX_TAGS);
        }
        sorted.forEach((name, value) -> {
            requireShort("the name of node_tags." + name, name);
            requireShort("node_tags." + name, value);
        });
        requireShort("quorum_queue.member_placement_tag", placementTag);
        return new NodeTags(FieldTable.of(sorted), placementTag);
    }

    private static void requireShort(String what, String text) {
        if (!ShortString.fits(text)) {
            throw new IllegalArgumentException(what + " must not be longer than " + ShortString.MAX_BYTES + " bytes");
        }
    }
}

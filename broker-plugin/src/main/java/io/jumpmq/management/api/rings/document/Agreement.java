package io.jumpmq.management.api.rings.document;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Whether all nodes have the same ring: the document of {@code /nodes}.
 *
 * @param verdict {@code same}, {@code behind}, {@code unknown} or {@code different}
 */
public record Agreement(String verdict, List<Node> nodes) {
    /** The ring on one node. Only the name is known if the node has not answered. */
    public record Node(
            String name,
            @Nullable Long epoch,
            @Nullable String digest,
            @Nullable Long appliedIndex) {}
}

package io.jumpmq.management.api.rings;

import io.jumpmq.management.http.Call;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Completes the rows that nodes have reported, so that a ring's document has them just as the list of problems does. */
@FunctionalInterface
public interface RowsForUser {
    /**
     * Adds the connection of a hang or a member, and whether the request's user may take each step.
     *
     * @param wouldWait whether a further question to the nodes could wait for one that is silent
     */
    List<Map<String, @Nullable Object>> complete(
            Call call, List<Map<String, @Nullable Object>> rows, boolean wouldWait);
}

package io.jumpmq.management.api.rings;

import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.http.JsonRecords;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * How a ring is doing. The API puts these fields into the ring's document and into its entry in the list of rings, and the
 * command line reads them from there.
 *
 * @param messages the ready and unacknowledged messages in all its queues; null if that is unknown for one of them
 * @param worstProblem null if none is known
 * @param incomplete the reasons why a critical problem or a lost message may have gone unseen
 */
public record RingCondition(
        @Nullable Long messages, @Nullable WorstProblem worstProblem, List<String> incomplete) {
    static final List<String> FIELDS = List.of("messages", WorstProblem.FIELD, "incomplete");

    /** As maps and lists, by which {@link Listing} can sort and select. */
    Map<String, @Nullable Object> fields() {
        return JsonRecords.write(this);
    }
}

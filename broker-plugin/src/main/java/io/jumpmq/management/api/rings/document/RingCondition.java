package io.jumpmq.management.api.rings.document;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How a ring is doing, in its document and in its entry in the list of rings.
 *
 * @param messages the ready and unacknowledged messages in all its queues; null if that is unknown for one of them
 * @param worstProblem null if none is known
 * @param incomplete the reasons why a critical problem or a lost message may have gone unseen
 */
public record RingCondition(
        @Nullable Long messages, @Nullable WorstProblem worstProblem, List<String> incomplete) {}

package io.jumpmq.management.api.rings.document;

import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * A wait that ended before the queue had finished its older messages, so that moved keys may be out of order.
 *
 * @param at milliseconds since 1970
 */
public record OrderLoss(long epoch, long at, String queue, String cause) {

    /** The cause in words. */
    @JsonProperty(value = "description", access = JsonProperty.Access.READ_ONLY)
    public String description() {
        String wait = "the wait for " + queue;
        return switch (cause) {
            case "released" -> "an operator released " + wait;
            case "deleted" -> queue + " was deleted with unacknowledged deliveries";
            case "moved" -> "an operator moved messages out of " + queue + " during the wait";
            case "interrupted" -> "the retirement of " + queue + " ended before its backlog had moved";
            case "limit" -> wait + " ended at a limit";
            case "unreachable" -> wait + " timed out while it was unreachable";
            case "chain" -> wait + " timed out with an earlier wait";
            default -> wait + " timed out without progress";
        };
    }
}

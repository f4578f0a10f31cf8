package io.jumpmq.security;

import java.util.OptionalInt;

/**
 * The limits of one user.
 *
 * @param maxConnections 0 allows no connection
 * @param maxChannels the total over all of the user's connections; 0 allows no channel
 */
public record UserLimits(OptionalInt maxConnections, OptionalInt maxChannels) {
    public static final UserLimits NONE = new UserLimits(OptionalInt.empty(), OptionalInt.empty());
}

package io.jumpmq.config;

import java.util.List;

/** The names that RabbitMQ 4.3 has given to two limits. Of the values under both names, the last one applies. */
final class LimitAliases {

    private static final Option<Integer> CONNECTIONS =
            new Option<>("max_connections", Options.CONNECTION_MAX.kind(), null, "Newer name of connection_max.");

    private static final Option<Integer> CHANNELS = new Option<>(
            "max_channels_per_connection", Kind.boundOrInfinity(0, 65_535), null, "Newer name of channel_max.");

    private LimitAliases() {}

    static List<Option<?>> all() {
        return List.of(CONNECTIONS, CHANNELS);
    }

    /** The option that a value for this one sets. */
    static Option<?> target(Option<?> option) {
        return option.equals(CONNECTIONS)
                ? Options.CONNECTION_MAX
                : option.equals(CHANNELS) ? Options.CHANNEL_MAX : option;
    }
}

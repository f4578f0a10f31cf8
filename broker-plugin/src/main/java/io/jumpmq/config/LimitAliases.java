package io.jumpmq.config;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The names that RabbitMQ 4.3 has given to two limits. Each sets the limit, unless its earlier name is set too. */
final class LimitAliases {

    private static final Option<Integer> CONNECTIONS =
            new Option<>("max_connections", Options.CONNECTION_MAX.kind(), null, "Newer name of connection_max.");

    private static final Option<Integer> CHANNELS = new Option<>(
            "max_channels_per_connection", Kind.boundOrInfinity(0, 65_535), null, "Newer name of channel_max.");

    private LimitAliases() {}

    static List<Option<?>> all() {
        return List.of(CONNECTIONS, CHANNELS);
    }

    /** As {@link ListenerAliases#resolve}. */
    static Map<Option<?>, Map<String, ?>> resolve(Settings settings) {
        Map<Option<?>, Map<String, ?>> implied = new LinkedHashMap<>();
        implied.put(Options.CONNECTION_MAX, settings.members(CONNECTIONS));
        implied.put(Options.CHANNEL_MAX, settings.members(CHANNELS));
        implied.values().removeIf(Map::isEmpty);
        return implied;
    }
}

package io.jumpmq.management.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.jumpmq.ring.RingChange;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Estimates what a ring change does to the ring's traffic. It reads the ring's status document, so the command line can
 * also preview queues that do not exist yet.
 *
 * @param <D> how the change identifies a destination
 */
public final class RingForecast<D> {
    private final RingChange<D> change;
    private final JsonNode status;
    private final Function<D, String> names;

    public RingForecast(RingChange<D> change, JsonNode status, Function<D, String> names) {
        this.change = change;
        this.status = status;
        this.names = names;
    }

    /** The fields of a preview. Hot keys count one by one; the other messages move in proportion to the keys. */
    public Map<String, @Nullable Object> document() {
        List<Map<String, @Nullable Object>> movedKeys = new ArrayList<>();
        double moved = 0;
        double others = 1;
        for (JsonNode hot : status.path("hot_keys")) {
            double share = hot.path("share").asDouble();
            D from = change.before().destinationOf(hash(hot));
            D to = change.after().destinationOf(hash(hot));
            others -= share;
            if (!Objects.equals(from, to)) {
                moved += share;
                Map<String, @Nullable Object> key = new LinkedHashMap<>();
                key.put("key", hot.path("key").asText());
                key.put("share", share);
                key.put("from", from == null ? null : names.apply(from));
                key.put("to", to == null ? null : names.apply(to));
                movedKeys.add(key);
            }
        }
        moved += Math.max(0, others) * change.movement().total();
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("moved_message_share", status.path("distinct_keys").asLong() == 0 ? null : Math.min(1, moved));
        map.put("moved_hot_keys", movedKeys);
        map.put(
                "unanswered_nodes",
                status.path("unanswered_nodes")
                        .valueStream()
                        .map(JsonNode::asText)
                        .toList());
        return map;
    }

    /** A broker of an earlier release reports only the key's text. */
    private long hash(JsonNode hot) {
        return hot.has("hash")
                ? HexFormat.fromHexDigitsToLong(hot.path("hash").asText())
                : change.before().algorithm().hash(hot.path("key").asText().getBytes(UTF_8));
    }
}

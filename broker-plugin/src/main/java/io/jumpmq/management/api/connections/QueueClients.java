package io.jumpmq.management.api.connections;

import io.jumpmq.management.api.common.Listing;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;

/** The connections that a {@link ClientLookup} has found. It adds them to the documents of members and deliveries. */
public final class QueueClients {
    /** The name under which {@code /connections} has it. */
    public static final String CONNECTION = "connection";

    public static final String CLIENT_NAME = "client_name";
    public static final String PEER_ADDRESS = "peer_address";
    public static final String AGE = "age_milliseconds";

    /**
     * The connections are asked up to this long after the leader. The leader's ages are all from one moment, and so give the
     * exact order. They stay unless a connection knows a much higher one, as after a failover.
     */
    private static final long LOOKUP_MILLIS = 1_000;

    private record Consumer(
            Map<String, @Nullable Object> client, @Nullable Object member, boolean isActive) {}

    private record Held(Map<String, @Nullable Object> client, long ageMillis, boolean isExtended) {}

    private final Map<String, List<Consumer>> byTag = new HashMap<>();
    private final Map<Long, Held> byPosition = new HashMap<>();

    QueueClients(List<Map<String, @Nullable Object>> clients) {
        for (Map<String, @Nullable Object> client : clients) {
            for (Map<String, @Nullable Object> consumer : Listing.maps(client.get("consumers"))) {
                byTag.computeIfAbsent(String.valueOf(consumer.get("tag")), tag -> new ArrayList<>())
                        .add(new Consumer(client, consumer.get("member"), isSet(consumer, "active")));
            }
            for (Map<String, @Nullable Object> delivery : Listing.maps(client.get("deliveries"))) {
                // A client may still hold a message that the queue has since given to another.
                byPosition.merge(
                        Listing.number(delivery, "position"),
                        new Held(client, Listing.number(delivery, "age"), isSet(delivery, "extended")),
                        BinaryOperator.minBy(Comparator.comparingLong(Held::ageMillis)));
            }
        }
    }

    private static boolean isSet(Map<String, @Nullable Object> document, String field) {
        return document.get(field) instanceof Boolean value && value;
    }

    /** Adds the connection of a member's active consumer. */
    public void addToMember(Map<String, @Nullable Object> member) {
        Object tag = member.get("consumer_tags") instanceof List<?> tags && !tags.isEmpty() ? tags.get(0) : null;
        copy(clientOf(tag, member.get("id")), member);
    }

    /** The connection of a member's active consumer, or of its only one; empty if that is unknown. */
    public Map<String, @Nullable Object> ofMember(String member) {
        return best(byTag.values().stream()
                .flatMap(List::stream)
                .filter(one -> member.equals(one.member))
                .toList());
    }

    /**
     * Adds a delivery's connection, with the age and the extension that it knows. If the delivery was still in flight, or
     * has been settled since the queue listed it, it adds that of its consumer.
     */
    public void addToDelivery(Map<String, @Nullable Object> delivery, long position) {
        Held held = byPosition.get(position);
        if (held == null) {
            copy(clientOf(delivery.get("consumer_tag"), delivery.get("member")), delivery);
        } else {
            if (!(delivery.get(AGE) instanceof Number known) || held.ageMillis > known.longValue() + LOOKUP_MILLIS) {
                delivery.put(AGE, held.ageMillis);
            }
            delivery.put("extended", held.isExtended);
            copy(held.client, delivery);
        }
    }

    /** Tags are unique only within a channel. The result is empty unless exactly one consumer fits. */
    private Map<String, @Nullable Object> clientOf(@Nullable Object tag, @Nullable Object member) {
        List<Consumer> fitting = (tag instanceof String text
                        ? byTag.getOrDefault(text, List.of())
                        : List.<Consumer>of())
                .stream()
                        .filter(one -> member == null || one.member == null || member.equals(one.member))
                        .toList();
        return best(fitting);
    }

    private static Map<String, @Nullable Object> best(List<Consumer> fitting) {
        List<Consumer> best =
                fitting.size() > 1 ? fitting.stream().filter(Consumer::isActive).toList() : fitting;
        return best.size() == 1 ? best.get(0).client : new HashMap<>();
    }

    private static void copy(Map<String, @Nullable Object> client, Map<String, @Nullable Object> document) {
        List.of(CONNECTION, CLIENT_NAME, PEER_ADDRESS).forEach(field -> document.put(field, client.get(field)));
    }
}

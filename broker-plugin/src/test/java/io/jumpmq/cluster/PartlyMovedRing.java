package io.jumpmq.cluster;

import static io.jumpmq.cluster.RingClient.RING;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.catalog.LostOrder;
import io.jumpmq.broker.catalog.Rings;
import io.jumpmq.broker.exchange.ConsistentHashExchange.ConsistentHashRouter;
import io.jumpmq.broker.exchange.RingMember;
import io.jumpmq.plugin.Destination;
import io.jumpmq.ring.RingChange;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** The fixture of tests in which one change moves some keys of the queues a and c to b, and leaves others where they are. */
abstract class PartlyMovedRing extends SimulatedRing {
    static final Map<String, Object> NOTHING = Map.of();
    static final Map<String, Object> SINGLE_ACTIVE = Map.of("x-single-active-consumer", true);
    static final Map<String, Object> ELASTIC = Map.of("x-elastic", true);

    private static final List<String> BOUND = List.of("a", "b", "c");
    private static final Map<String, Integer> WEIGHTS_AFTER = Map.of("a", 2, "b", 8, "c", 2);

    private ConsistentHashRouter router;
    private RingChange<RingMember> change;

    @SafeVarargs
    static Map<String, Object> with(Map<String, Object>... parts) {
        Map<String, Object> all = new HashMap<>();
        for (Map<String, Object> part : parts) {
            all.putAll(part);
        }
        return all;
    }

    void declare(Map<String, Object> ofRing, Map<String, Object> ofOldQueues, Map<String, Object> ofB)
            throws IOException {
        boot();
        command(RingCatalogCommands.declareRing(node, ofRing));
        BOUND.forEach(
                queue -> command(RingCatalogCommands.declareQueue(node, queue, queue.equals("b") ? ofB : ofOldQueues)));
        command(RingCatalogCommands.setWeights(BOUND, queue -> 4));
        router = Rings.require(node.vhost(), RING);
        Map<Destination, Integer> wanted = new LinkedHashMap<>();
        BOUND.forEach(queue -> wanted.put(node.vhost().queue(queue), WEIGHTS_AFTER.get(queue)));
        change = router.plan(wanted).change();
    }

    void changeRing() {
        command(RingCatalogCommands.setWeights(BOUND, WEIGHTS_AFTER::get));
    }

    /** Keys that belong to one queue before the change, and to the same or another one after it. */
    List<String> keys(String before, String after, int count) {
        return IntStream.iterate(0, number -> number + 1)
                .mapToObj(number -> "k" + number)
                .filter(key -> {
                    long hash = router.hash(key.getBytes(UTF_8));
                    return change.before()
                                    .destinationOf(hash)
                                    .destination()
                                    .name()
                                    .equals(before)
                            && change.after()
                                    .destinationOf(hash)
                                    .destination()
                                    .name()
                                    .equals(after);
                })
                .limit(count)
                .toList();
    }

    /** Publishes a message whose key belongs to these queues before and after the change. */
    void publish(String before, String after, String body) {
        publisher.publish(keys(before, after, 1).get(0), body);
        run(50);
    }

    RingClient consume(String queue, int prefetch) {
        RingClient consumer = connect().consume(queue, prefetch);
        run(100);
        return consumer;
    }

    /** Lets time pass, with the reviews that a running broker makes. */
    void pass(int seconds) {
        for (int second = 0; second < seconds; second++) {
            node.broker().queues().reviewConsumers();
            run(1_000);
        }
    }

    List<LostOrder.Cause> lostOrders() {
        return node.vhost().ringWaits().lostOrders(RING).stream()
                .map(LostOrder::cause)
                .toList();
    }

    int ready(String queue) {
        return node.vhost().queue(queue).port().figures().ready();
    }
}

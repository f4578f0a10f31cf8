package io.jumpmq.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.queue.backlog.Capacities;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A node restarts with many postponed keys. It parks them again in slices, and serves publishers in between. */
class RestoredWaitsTest {
    private static final long NOW = 1_700_000_000_000L;
    private static final int SLICE = Capacities.DEFAULT.restoredKeys();

    /** The order of turns is random, and the confirms need several turns of the loops and the store. */
    private static final int KEYS = 20 * SLICE;

    private static final int JOBS = 20;

    private final SimulatedDisk catalogDisk = new SimulatedDisk();
    private final SimulatedDisk messageDisk = new SimulatedDisk();
    private final List<Method> heard = new ArrayList<>();
    private final List<Object> receipts = new ArrayList<>();
    private SimulatedNode node;
    private long connections;

    private void start() throws IOException {
        node = SimulatedStore.node(catalogDisk, messageDisk, new SplittableRandom(1), NOW, 1L << 30);
        node.settle();
    }

    private SimulatedClient connect() {
        SimulatedClient client =
                new SimulatedClient(node, ++connections, node.loops().get(0), (channel, method, content) -> {
                    heard.add(method);
                    if (method instanceof Method.BasicDeliver) {
                        receipts.add(content.properties().headers().get("x-receipt"));
                    }
                });
        client.send(1, new Method.ChannelOpen());
        return client;
    }

    private static void publish(SimulatedClient client, String key, MessageProperties properties) {
        client.publish(1, "", "q", properties.with(FieldTable.of(Map.of("key", key, "tenant", "t"))), key);
    }

    private static void consume(SimulatedClient client) {
        client.send(1, new Method.BasicQos(0, KEYS, false));
        FieldTable arguments = FieldTable.of(Map.of("x-concurrency", KEYS));
        client.send(1, new Method.BasicConsume("q", "c", false, false, false, false, arguments));
    }

    private int postponedKeys() {
        return ((QueueLeader) node.vhost().requireQueue("q").port())
                .keys()
                .figures()
                .postponedKeys();
    }

    private void postponeAllKeys(boolean hasTenants) {
        SimulatedClient worker = connect();
        FieldTable arguments = FieldTable.of(Map.of("x-queue-type", "elastic", "x-hash-header", "key"));
        arguments = hasTenants ? arguments.with("x-tenant-header", "tenant") : arguments;
        worker.send(1, new Method.QueueDeclare("q", false, true, false, false, false, arguments));
        node.settle();
        consume(worker);
        node.settle();
        for (int i = 0; i < KEYS; i++) {
            publish(worker, "later-" + i, SimulatedClient.PERSISTENT);
        }
        for (int round = 0; round < 100 && postponedKeys() < KEYS; round++) {
            receipts.clear();
            worker.listen();
            for (Object receipt : receipts) {
                FieldTable request = FieldTable.of(Map.of("receipt", receipt, "ms", 3_600_000));
                worker.publish(1, "amq.delivery", "postpone", MessageProperties.NONE.with(request), "");
            }
            node.advance(100);
        }
        assertThat(postponedKeys()).isEqualTo(KEYS);
    }

    private boolean hasHeard(Predicate<Method> awaited) {
        return heard.stream().anyMatch(awaited);
    }

    /** A queue with tenants sorts its backlog at once, so all messages are in memory before a client asks for one. */
    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "false, true", "true, true"})
    @Tag("slow")
    void aTurnParksOneSliceOfKeysAndConfirmsDoNotWaitForTheRest(boolean hasTenants, boolean gets) throws IOException {
        start();
        postponeAllKeys(hasTenants);
        node.stop();
        start();
        SimulatedClient publisher = connect();
        publisher.send(1, new Method.ConfirmSelect(false));
        SimulatedClient worker = connect();
        node.settle();
        heard.clear();

        if (gets) {
            worker.send(1, new Method.BasicGet("q", false));
        } else {
            consume(worker);
        }
        int keysAtConfirm = KEYS;
        for (int keys = 0; keys < KEYS; keys = postponedKeys()) {
            assertThat(node.step()).as("it goes on after %d keys", keys).isTrue();
            if (keys == 0 && postponedKeys() > 0) {
                for (int i = 0; i < JOBS; i++) {
                    publish(publisher, "job-" + i, MessageProperties.NONE);
                }
            }
            assertThat(postponedKeys() - keys).as("keys parked in one turn").isLessThanOrEqualTo(SLICE);
            publisher.listen();
            if (hasHeard(method -> method instanceof Method.BasicAck ack && ack.deliveryTag() == JOBS)) {
                keysAtConfirm = Math.min(keysAtConfirm, postponedKeys());
            }
        }
        node.settle();
        worker.listen();

        assertThat(keysAtConfirm).as("keys parked before the last confirm").isLessThan(KEYS);
        assertThat(heard.stream()
                        .filter(method -> method instanceof Method.BasicDeliver || method instanceof Method.BasicGetOk))
                .hasSize(gets ? 1 : JOBS);
    }
}

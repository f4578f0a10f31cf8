package io.jumpmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests of <i>temporary</i> queues (transient, and auto-delete or expiring) whose node fails in a simulated cluster. If
 * the node stays unreachable, the cluster <i>evicts</i> them: it deletes them, so that clients can declare them again
 * elsewhere.
 */
class TemporaryQueuesTest {
    private static final int CHANNEL = 1;
    private static final FieldTable EXPIRING = FieldTable.of(Map.of("x-expires", 1_800_000));
    private static final FieldTable CANCELS =
            FieldTable.of(Map.of("capabilities", FieldTable.of(Map.of("consumer_cancel_notify", true))));
    private static final Method DECLARE = declaration("control", false, true, FieldTable.EMPTY);

    private final ClusterOfBrokers cluster = new ClusterOfBrokers(new SplittableRandom(1), Flaw.none());
    private final ClusteredNode survivor = cluster.addThree();
    private final ClusteredNode home = cluster.nodes().get(2);
    private final Session atHome;
    private Session elsewhere;

    private final class Session {
        final List<Method> received = new ArrayList<>();
        final SimulatedClient client;

        Session(ClusteredNode node) {
            client = new SimulatedClient(
                    node.broker(),
                    1,
                    node.broker().loops().get(0),
                    (channel, method, content) -> received.add(method),
                    CANCELS);
            send(new Method.ChannelOpen());
            answersWithin(100);
        }

        void send(Method method) {
            client.send(CHANNEL, method);
        }

        List<Method> answersWithin(long millis) {
            received.clear();
            cluster.run(millis);
            client.listen();
            return received;
        }
    }

    TemporaryQueuesTest() throws IOException {
        cluster.await("the start", 20_000, home::hasBegun);
        atHome = new Session(home);
        elsewhere = new Session(survivor);
        atHome.send(DECLARE);
        atHome.client.publish(CHANNEL, "", "control", SimulatedClient.PERSISTENT, "old");
        atHome.answersWithin(1_000);
    }

    private static Method declaration(String name, boolean durable, boolean autoDelete, FieldTable arguments) {
        return new Method.QueueDeclare(name, false, durable, false, autoDelete, false, arguments);
    }

    private List<String> queues() {
        return survivor.broker().vhost().queues().stream()
                .map(QueueRecord::name)
                .sorted()
                .toList();
    }

    private void run(Command command) {
        survivor.owes(survivor.broker().broker().commands().administer(List.of(command)));
        cluster.run(1_000);
    }

    /** Restarts the other nodes with the timeout 0, which disables eviction. */
    private void disableEviction() throws IOException {
        for (ClusteredNode node : cluster.nodes().subList(0, 2)) {
            node.timeouts(new ClusterTimeouts(ClusterTimeouts.DEFAULT.propagationMillis(), 0));
            node.crash();
            cluster.start(node);
            cluster.await("the restart", 20_000, node::hasBegun);
        }
        elsewhere = new Session(survivor);
    }

    private void expectNotFoundWithin(long millis) {
        assertThat(elsewhere.answersWithin(millis))
                .singleElement()
                .isInstanceOfSatisfying(
                        Method.ChannelClose.class,
                        close -> assertThat(close.replyCode()).isEqualTo(404));
    }

    @Test
    void onlyTemporaryQueuesAreEvicted() {
        atHome.send(declaration("expiring", false, false, EXPIRING));
        atHome.send(declaration("by policy", false, false, FieldTable.EMPTY));
        atHome.send(declaration("plain", false, false, FieldTable.EMPTY));
        atHome.send(declaration("durable", true, true, EXPIRING));
        elsewhere.send(declaration("elsewhere", false, true, EXPIRING));
        cluster.run(1_000);
        run(new Command.SetPolicy(
                "/", Policy.of("p", "policy", Policy.Target.ALL, 0, Map.of("expires", 600_000), false)));
        home.crash();
        cluster.run(19_000);
        assertThat(queues()).hasSize(6);
        cluster.run(3_000);
        assertThat(queues()).containsExactly("durable", "elsewhere", "plain");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aClientRebuildsItsTopologyOnceTheQueueIsEvictedOrItsNodeRestarts(boolean restarts) throws IOException {
        List<Method> topology = List.of(
                new Method.ExchangeDeclare("casts", "fanout", false, false, true, false, false, FieldTable.EMPTY),
                DECLARE,
                new Method.QueueBind("control", "casts", "", false, FieldTable.EMPTY));
        topology.forEach(atHome::send);
        cluster.run(1_000);
        home.crash();
        topology.forEach(elsewhere::send);
        elsewhere.client.publish(CHANNEL, "casts", "", SimulatedClient.PERSISTENT, "new");
        elsewhere.send(DECLARE);
        assertThat(elsewhere.answersWithin(3_000)).containsExactly(new Method.ExchangeDeclareOk());
        if (restarts) {
            cluster.start(home);
        }
        assertThat(elsewhere.answersWithin(restarts ? 8_000 : 19_000))
                .containsExactly(
                        new Method.QueueDeclareOk("control", 0, 0),
                        new Method.QueueBindOk(),
                        new Method.QueueDeclareOk("control", 1, 0));
    }

    @Test
    void aNodeThatReturnsInTimeKeepsItsMessages() {
        home.pause(true);
        elsewhere.send(DECLARE);
        assertThat(elsewhere.answersWithin(15_000)).isEmpty();
        home.pause(false);
        assertThat(elsewhere.answersWithin(10_000)).containsExactly(new Method.QueueDeclareOk("control", 1, 0));
    }

    @Test
    void aNodeThatReturnsAfterTheEvictionCancelsItsConsumersAndKeepsTheNewQueue() {
        atHome.send(new Method.BasicConsume("control", "c", false, true, false, false, FieldTable.EMPTY));
        atHome.answersWithin(500);
        home.pause(true);
        elsewhere.send(DECLARE);
        assertThat(elsewhere.answersWithin(29_000)).containsExactly(new Method.QueueDeclareOk("control", 0, 0));
        home.pause(false);
        assertThat(atHome.answersWithin(10_000)).containsExactly(new Method.BasicCancel("c", true));
        assertThat(queues()).containsExactly("control");
    }

    @Test
    void anEvictionWithAnotherQueueIdOrNodeDeletesNothing() {
        long id = survivor.broker().vhost().queue("control").id();
        run(new Command.EvictQueue("/", "control", id - 1, home.id()));
        run(new Command.EvictQueue("/", "control", id, survivor.id()));
        assertThat(queues()).containsExactly("control");
    }

    @Test
    void aDeclarationFailsAfterThirtySecondsWithoutAnEviction() throws IOException {
        disableEviction();
        home.crash();
        elsewhere.send(DECLARE);
        cluster.run(500);
        assertThat(elsewhere.answersWithin(29_000)).isEmpty();
        expectNotFoundWithin(2_000);
    }

    @Test
    void withoutAQuorumADeclarationFailsWithoutWaitingForAnEviction() {
        home.crash();
        cluster.nodes().get(1).crash();
        elsewhere.send(DECLARE);
        expectNotFoundWithin(10_000);
    }
}

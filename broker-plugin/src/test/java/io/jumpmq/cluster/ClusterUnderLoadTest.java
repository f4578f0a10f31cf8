package io.jumpmq.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.amqp.Method;
import io.jumpmq.broker.Broker;
import io.jumpmq.broker.Routers;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.DestinationKind;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.runtime.Publisher;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.UnconfirmedMessages;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests of three brokers with publishers on each, and a ring whose queues are spread over all of them. */
@Tag("slow")
class ClusterUnderLoadTest {
    private static final int QUEUES = 6;
    private static final int KEYS = 20;
    private static final int STEP_MILLIS = 100;
    private final Set<String> confirmed = new HashSet<>();
    private final Set<String> unknown = new HashSet<>();
    private final List<Client> clients = new ArrayList<>();
    private int clientsSeen;

    /** Publishes with a fixed set of keys, and empties the queues at the end. */
    private final class Client implements SimulatedClient.Listener {
        private final int number = ++clientsSeen;
        private final ClusteredNode node;
        private final SimulatedClient peer;
        private final UnconfirmedMessages outstanding = new UnconfirmedMessages();
        private final Map<String, List<String>> drained = new HashMap<>();
        private String draining = "";

        Client(ClusteredNode node) {
            this.node = node;
            peer = new SimulatedClient(
                    node.broker(), number, node.broker().loops().get(0), this);
            peer.send(1, new Method.ChannelOpen());
            peer.send(1, new Method.ConfirmSelect(false));
        }

        void publish(String key) {
            String name = outstanding.next(key + "-" + number);
            peer.publish(1, "ring", key, SimulatedClient.PERSISTENT, name);
        }

        void drain(String queue) {
            draining = queue;
            drained.put(queue, new ArrayList<>());
            peer.send(1, new Method.BasicGet(queue, true));
        }

        @Override
        public void received(int channel, Method method, SimulatedClient.@Nullable Content content) {
            if (method instanceof Method.BasicAck ack) {
                confirmed.addAll(outstanding.settle(ack));
            } else if (method instanceof Method.BasicNack nack) {
                unknown.addAll(outstanding.settle(nack));
            } else if (method instanceof Method.BasicGetOk && content != null) {
                drained.computeIfAbsent(draining, unused -> new ArrayList<>()).add(content.body());
                peer.send(1, new Method.BasicGet(draining, true));
            } else if (method instanceof Method.BasicGetEmpty) {
                draining = "";
            } else {
                assertThat(method).isNotInstanceOf(Method.ChannelClose.class);
            }
        }
    }

    private final class Story {
        private final SplittableRandom random;
        private final ClusterOfBrokers cluster;

        Story(int seed) {
            random = new SplittableRandom(seed);
            cluster = new ClusterOfBrokers(random.split(), Flaw.none());
        }

        private void await(CompletableFuture<?> done) {
            cluster.await("an answer", 20_000, done::isDone);
            done.join();
        }

        private CompletableFuture<List<Change>> ask(ClusteredNode node, Command command) {
            return node.broker().broker().commands().administer(List.of(command));
        }

        private CompletableFuture<List<Change>> bind(ClusteredNode node, int queue, int weight) {
            return ask(
                    node,
                    new Command.Bind(
                            "/",
                            "ring",
                            DestinationKind.QUEUE,
                            "q" + queue,
                            Integer.toString(weight),
                            FieldTable.EMPTY,
                            node.broker().broker().operator()));
        }

        /** Starts three nodes, each of which leads two queues of one ring. */
        void begin() throws IOException {
            ClusteredNode first = cluster.addThree();
            Broker broker = first.broker().broker();
            await(ask(
                    first,
                    new Command.DeclareExchange(
                            "/",
                            "ring",
                            "x-consistent-hash",
                            true,
                            false,
                            false,
                            FieldTable.EMPTY,
                            broker.operator())));
            for (int i = 0; i < QUEUES; i++) {
                ClusteredNode home = cluster.nodes().get(i % 3);
                await(ask(
                        home,
                        new Command.DeclareQueue(
                                "/",
                                "q" + i,
                                true,
                                false,
                                false,
                                FieldTable.EMPTY,
                                home.broker().broker().operator())));
                await(bind(home, i, 10));
            }
            cluster.run(2_000);
            cluster.nodes().forEach(node -> clients.add(new Client(node)));
        }

        void publish(int millis) {
            for (int passed = 0; passed < millis; passed += STEP_MILLIS) {
                clients.forEach(client -> client.publish("k" + random.nextInt(KEYS)));
                cluster.run(STEP_MILLIS);
                clients.forEach(client -> client.peer.listen());
            }
        }

        /** Fetches the messages of each queue, through any node. */
        Map<String, List<String>> drain() {
            Map<String, List<String>> all = new HashMap<>();
            for (int i = 0; i < QUEUES; i++) {
                Client client = clients.get(random.nextInt(clients.size()));
                client.drain("q" + i);
                cluster.await("the end of a queue", 600_000, () -> {
                    client.peer.listen();
                    return client.draining.isEmpty();
                });
                all.putAll(client.drained);
            }
            return all;
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aPartitionLosesNothingThatWasConfirmed(int seed) throws IOException {
        Story story = new Story(seed);
        story.begin();
        story.publish(2_000);
        assertThat(unknown).isEmpty();
        int alone = story.random.nextInt(3);
        for (int other = 0; other < 3; other++) {
            if (other != alone) {
                story.cluster.network().cut(alone + 1, other + 1);
                story.cluster.network().cut(other + 1, alone + 1);
            }
        }
        story.publish(15_000);
        CompletableFuture<?> refused = story.bind(story.cluster.nodes().get(alone), 0, 20);
        CompletableFuture<?> made = story.bind(story.cluster.nodes().get((alone + 1) % 3), 1, 30);
        story.publish(15_000);
        assertThat(refused).isCompletedExceptionally();
        assertThat(made).isCompleted();
        assertThat(unknown).as("for queues that cannot be reached").isNotEmpty();
        for (int other = 0; other < 3; other++) {
            story.cluster.network().heal(alone + 1, other + 1);
            story.cluster.network().heal(other + 1, alone + 1);
        }
        story.publish(15_000);
        unknown.clear();
        story.publish(2_000);
        assertThat(unknown).as("all is well again").isEmpty();
        story.cluster.run(2_000);
        clients.forEach(client -> client.peer.listen());
        assertThat(clients).allMatch(client -> client.outstanding.isEmpty());
        for (ClusteredNode node : story.cluster.nodes()) {
            assertThat(ClusterOfBrokers.content(node))
                    .isEqualTo(ClusterOfBrokers.content(story.cluster.nodes().get(0)));
        }
        expectWhole(story.drain());
    }

    @ParameterizedTest
    @ValueSource(ints = {4})
    void nodesThatAreKilledComeBackWithTheirMessages(int seed) throws IOException {
        Story story = new Story(seed);
        story.begin();
        for (int i = 0; i < 8; i++) {
            ClusteredNode victim = story.cluster.nodes().get(story.random.nextInt(3));
            story.publish(story.random.nextInt(3_000));
            victim.crash();
            clients.removeIf(client -> client.node == victim);
            story.publish(story.random.nextInt(8_000));
            victim.start(null);
            story.cluster.run(500);
            clients.add(new Client(victim));
        }
        story.publish(15_000);
        unknown.clear();
        story.publish(2_000);
        assertThat(unknown).as("all is well again").isEmpty();
        Map<String, List<String>> queues = story.drain();
        expectWhole(queues);
        for (ClusteredNode node : story.cluster.nodes()) {
            queues.forEach((queue, names) -> assertThat(names)
                    .allMatch(name ->
                            queueOf(name.substring(0, name.indexOf('-')), node).equals(queue)));
        }
    }

    /** The queue to which a node routes a key. */
    private static String queueOf(String key, ClusteredNode node) {
        VirtualHost vhost = node.broker().vhost();
        Publisher publisher = Routers.NONE.publisher(
                node.broker().broker(), vhost, node.broker().loops().get(0), expectsConfirm -> null);
        Message message = new Message(
                "ring", key.getBytes(UTF_8), BasicFormat.INSTANCE.header(MessageProperties.NONE), new byte[0]);
        return Publisher.names(publisher.route(vhost.requireExchange("ring"), message))
                .get(0);
    }

    /** Sends a request to a queue on one node through another, and a third node replies. */
    @Test
    void aDirectReplyReachesTheRequesterOnAnotherNode() throws IOException {
        Story story = new Story(6);
        story.begin();
        List<String> replies = new ArrayList<>();
        List<SimulatedClient> peers = new ArrayList<>();
        SimulatedClient.Listener requester = (channel, method, content) -> {
            if (content != null) {
                replies.add(content.body());
            }
        };
        SimulatedClient.Listener responder = (channel, method, content) -> {
            if (content != null) {
                String address = String.valueOf(content.properties().replyTo());
                peers.get(1).publish(1, "", address, MessageProperties.NONE, "re: " + content.body());
            }
        };
        for (SimulatedClient.Listener listener : List.of(requester, responder)) {
            SimulatedNode node = story.cluster.nodes().get(peers.size()).broker();
            SimulatedClient peer =
                    new SimulatedClient(node, 100 + peers.size(), node.loops().get(0), listener);
            peer.send(1, new Method.ChannelOpen());
            peers.add(peer);
        }
        peers.get(0)
                .send(
                        1,
                        new Method.BasicConsume(
                                "amq.rabbitmq.reply-to", "", false, true, false, false, FieldTable.EMPTY));
        peers.get(1).send(1, new Method.BasicConsume("q2", "", false, true, false, false, FieldTable.EMPTY));
        MessageProperties request = new MessageProperties(
                null, null, null, null, null, null, "amq.rabbitmq.reply-to", null, null, null, null, null, null, null);
        peers.get(0).publish(1, "", "q2", request, "ping");
        story.cluster.await("a reply", 2_000, () -> {
            peers.forEach(SimulatedClient::listen);
            return !replies.isEmpty();
        });
        assertThat(replies).containsExactly("re: ping");
    }

    private void expectWhole(Map<String, List<String>> queues) {
        Set<String> found = new HashSet<>();
        queues.forEach((queue, messages) -> {
            messages.forEach(name -> assertThat(found.add(name)).as(name).isTrue());
            messages.stream()
                    .collect(groupingBy(name -> name.substring(0, name.lastIndexOf('-'))))
                    .forEach((key, names) -> assertThat(names)
                            .extracting(name -> Integer.parseInt(name.substring(name.lastIndexOf('-') + 1)))
                            .as("%s in %s", key, queue)
                            .isSorted());
        });
        assertThat(found).containsAll(confirmed);
        assertThat(queues.values()).noneMatch(List::isEmpty);
        System.out.printf("%,d confirmed, %,d found%n", confirmed.size(), found.size());
    }
}

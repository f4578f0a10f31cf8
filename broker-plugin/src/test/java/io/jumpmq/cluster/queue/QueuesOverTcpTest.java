package io.jumpmq.cluster.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.awaitility.Durations.ONE_MINUTE;

import io.jumpmq.app.cluster.ClusterSockets;
import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.log.VolatileCatalogLog;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.flow.MemoryBudget;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.SteadyClock;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.node.Incarnation;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.ConsumeOutcome;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscriber;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.runtime.MessageStore;
import io.jumpmq.cluster.link.ClusterSecret;
import io.jumpmq.cluster.link.LocalNode;
import io.jumpmq.cluster.link.NettyLinks;
import io.jumpmq.plugin.ExchangeType;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.transport.EventLoops;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Two brokers on threads of their own, over real sockets. */
class QueuesOverTcpTest {
    private static final String VHOST = "/";
    private static final int LOOPS = 2;
    private static final int MESSAGES = 20_000;
    private static final int ROOM = 1_000;

    private final Map<NodeId, Member> members = new ConcurrentHashMap<>();
    private final Queue<Throwable> defects = new ConcurrentLinkedQueue<>();
    private final List<Node> nodes = new ArrayList<>();
    private final Node far = new Node(1);
    private final Node near = new Node(2);

    QueuesOverTcpTest() throws IOException {}

    private final class Node {
        final EventLoops loops = new EventLoops(LOOPS, SteadyClock.ofMachine(), defects::add);
        final Incarnation self;
        final NettyLinks links;
        final Broker broker;

        Node(int number) throws IOException {
            self = new Incarnation(NodeId.of(0, number), 1);
            links = new NettyLinks(
                    new ClusterSockets(loops),
                    new LocalNode(self, "n" + number, "1.0", () -> new UUID(7, 7)),
                    members::get,
                    ClusterSecret.of("secret"),
                    null);
            ClusterQueues queues = new ClusterQueues(self, loops.loops(), List.of(BasicFormat.INSTANCE), links);
            broker = new Broker(
                    self,
                    loops.loops(),
                    loops.catalogLoop(),
                    ServiceLoader.load(ExchangeType.class),
                    new MemoryBudget(1 << 30, 1 << 30, () -> {}),
                    new VolatileCatalogLog(),
                    MessageStore.VOLATILE,
                    queues);
            queues.serve(broker, "n" + number);
            InetAddress here = InetAddress.getLoopbackAddress();
            int port = links.listen(new InetSocketAddress(here, 0));
            members.put(self.node(), new Member(self.node(), "n" + number, here.getHostAddress(), port, "1.0"));
            nodes.add(this);
        }

        QueuePort queue(Incarnation home) {
            broker.commands()
                    .administer(List.of(
                            new Command.CreateVhost(VHOST, "", Set.of()),
                            new Command.DeclareQueue(
                                    VHOST, "q", false, false, false, FieldTable.EMPTY, home.operator())))
                    .join();
            return Objects.requireNonNull(broker.catalog().vhost(VHOST))
                    .requireQueue("q")
                    .port();
        }
    }

    @AfterEach
    void stop() {
        nodes.forEach(node -> node.links.close());
        nodes.forEach(node -> node.loops.close());
        assertThat(defects).isEmpty();
    }

    /** Publishes as fast as confirms arrive, with a fixed number in flight. */
    private static final class Publisher {
        private final Loop loop;
        private final QueuePort queue;
        private final int number;
        private int sent;
        private int answered;
        private int refused;
        private volatile boolean done;

        Publisher(Loop loop, QueuePort queue, int number) {
            this.loop = loop;
            this.queue = queue;
            this.number = number;
        }

        void publish() {
            while (sent < MESSAGES && sent - answered < ROOM) {
                byte[] body =
                        ByteBuffer.allocate(100).putInt(number).putInt(sent++).array();
                Message message =
                        new Message("", new byte[0], BasicFormat.INSTANCE.header(MessageProperties.NONE), body);
                queue.publish(loop, new Publication(message, 0, 1, loop, this::onAnswer));
            }
        }

        private void onAnswer(Publication publication, PublishOutcome outcome) {
            refused += outcome == PublishOutcome.ACCEPTED ? 0 : 1;
            answered++;
            done = answered == MESSAGES;
            publish();
        }
    }

    /** Acknowledges every message, and checks the order of each publisher's messages. */
    private final class Consumer implements Subscriber {
        private final Loop loop;
        private final QueuePort queue;
        private final int[] last = IntStream.generate(() -> -1).limit(LOOPS).toArray();
        private final AtomicInteger count = new AtomicInteger();
        private final CompletableFuture<Void> served = new CompletableFuture<>();
        private long number;

        Consumer(Loop loop, QueuePort queue) {
            this.loop = loop;
            this.queue = queue;
        }

        void begin() {
            number = queue.subscribe(loop, new Subscription("c", false, false, 100, false, 0), this);
        }

        @Override
        public void subscribed(ConsumeOutcome outcome) {
            if (outcome == ConsumeOutcome.ACCEPTED) {
                served.complete(null);
            } else {
                loop.schedule(this::begin, 100); // The nodes have not found each other yet.
            }
        }

        @Override
        public void delivered(Delivery delivery) {
            ByteBuffer body = ByteBuffer.wrap(delivery.message().body());
            int publisher = body.getInt();
            int place = body.getInt();
            if (place != last[publisher] + 1) {
                defects.add(new AssertionError(place + " after " + last[publisher]));
            }
            last[publisher] = place;
            queue.settle(loop, Settlement.ACK, delivery);
            queue.written(loop, number, delivery.message().footprint());
            count.incrementAndGet();
        }

        @Override
        public void wantsCredit() {}

        @Override
        public void creditReturned(int count) {}

        @Override
        public void creditRequired(boolean required) {}

        @Override
        public void cancelled(Cancellation why) {}
    }

    @Test
    void messagesFromAllLoopsReachOneConsumerOnceAndInOrder() {
        QueuePort home = far.queue(far.self);
        QueuePort queue = near.queue(far.self);
        Consumer consumer = new Consumer(near.loops.loops().get(1), queue);
        consumer.loop.submit(Consumer::begin, consumer);
        consumer.served.join();
        List<Publisher> publishers = new ArrayList<>();
        for (Loop loop : near.loops.loops()) {
            Publisher publisher = new Publisher(loop, queue, loop.index());
            publishers.add(publisher);
            loop.submit(Publisher::publish, publisher);
        }
        await().atMost(ONE_MINUTE)
                .until(() -> !defects.isEmpty()
                        || (consumer.count.get() == LOOPS * MESSAGES
                                && publishers.stream().allMatch(one -> one.done)));
        assertThat(defects).isEmpty();
        assertThat(publishers).allMatch(publisher -> publisher.refused == 0);
        await().atMost(ONE_MINUTE).until(() -> home.figures().counters().acknowledged() == LOOPS * MESSAGES);
        await().atMost(ONE_MINUTE).until(() -> queue.figures().counters().acknowledged() == LOOPS * MESSAGES);
    }
}

package io.jumpmq.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.CatalogFeature;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.ConsumeOutcome;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Fetched;
import io.jumpmq.broker.queue.port.NumberedPublish;
import io.jumpmq.broker.queue.port.Origin;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.Subscriber;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.simulation.SimulatedNode;
import io.jumpmq.simulation.Simulation;
import io.jumpmq.simulation.SuccessiveLeaders;
import io.jumpmq.store.SimulatedDisk;
import io.jumpmq.store.SimulatedStore;
import io.jumpmq.value.FieldTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;

/** A replicated queue on a simulated node, whose leader a test can replace, and the origins that use it. */
final class LeaderUnderTest {
    final SimulatedNode node;
    final SuccessiveLeaders leaders;
    long epoch = 1;

    /** The origin on the leader's own node, which has one event loop. */
    final Client here;

    LeaderUnderTest(Map<String, Object> arguments) throws IOException {
        Simulation simulation = Simulation.inOrder(1_000_000);
        SimulatedStore store = new SimulatedStore(simulation, new SimulatedDisk(), new SimulatedDisk());
        leaders = new SuccessiveLeaders("q", store.messages());
        node = new SimulatedNode(simulation, store, new SimulatedNode.Shape(1, 1 << 30, 1 << 20, loops -> leaders));
        var declared = node.broker()
                .commands()
                .administer(List.of(new Command.DeclareQueue(
                        SimulatedNode.VHOST,
                        "q",
                        true,
                        false,
                        false,
                        FieldTable.of(arguments),
                        node.broker().operator())));
        node.settle();
        assertThat(declared).isCompleted();
        node.broker().catalog().apply(new Change.CatalogVersionRaised(CatalogFeature.REPLICATION.version()));
        leaders.beginEpoch(node, epoch, 0);
        run(() ->
                leader().continueFrom(node.vhost().requireQueue("q").replicas().firstPosition()));
        here = new Client(new Origin(1, node.broker().incarnation().node(), 0, 1));
        here.resume();
    }

    static LeaderUnderTest quorum(Map<String, Object> arguments) throws IOException {
        Map<String, Object> all = new HashMap<>(arguments);
        all.put("x-queue-type", "quorum");
        return new LeaderUnderTest(all);
    }

    /** Connects another node, and returns the origin for its only loop. */
    Client connect(int number) {
        NodeId other = new NodeId(new UUID(1, number));
        leaders.connected.add(other);
        Client client = new Client(new Origin(number, other, 0, 1));
        client.resume();
        return client;
    }

    QueueLeader leader() {
        return leaders.leader();
    }

    Loop loop() {
        return leaders.loop();
    }

    void run(Runnable action) {
        leaders.run(node, action);
        assertThat(node.failures()).isEmpty();
    }

    void failOver() {
        leaders.replace(node, false, ++epoch, 0);
    }

    void handOver() {
        leaders.replace(node, true, ++epoch, 0);
    }

    void withholdSafety(boolean on) {
        run(() -> leaders.withholdSafety(on));
    }

    /** Sends a request; the list receives its answer. */
    <R> List<QueueReply<R>> ask(Consumer<Receiver<QueueReply<R>>> request) {
        List<QueueReply<R>> answers = new ArrayList<>();
        run(() -> request.accept(answers::add));
        return answers;
    }

    /** Fetches all ready messages. A star marks those that are redelivered. */
    List<String> drain() {
        List<String> bodies = new ArrayList<>();
        while (true) {
            Delivery next = this.<Fetched>ask(answer -> leader().get(loop(), true, answer))
                    .get(0)
                    .orThrow("q")
                    .delivery();
            if (next == null) {
                return bodies;
            }
            bodies.add(describe(next));
        }
    }

    private static String describe(Delivery delivery) {
        return RecordingChannel.body(delivery) + (delivery.redelivered() ? "*" : "");
    }

    /** An origin with at most one consumer. */
    final class Client implements Subscriber {
        final Origin origin;

        /** The answers to its publishes, by their numbers. */
        final Map<Long, PublishOutcome> outcomes = new TreeMap<>();

        /** What its consumer received. */
        final List<String> heard = new ArrayList<>();

        final Map<String, Delivery> held = new LinkedHashMap<>();
        final List<QueueReply<Resumed>> answers = new ArrayList<>();
        long consumer;
        long resendFrom = Resumption.NO_RESENDS;
        long claimEpoch = 1;
        private Subscription terms;
        private long servedEpoch = -1;
        private long subscribedMillis;

        Client(Origin origin) {
            this.origin = origin;
        }

        /** Publishes a persistent message whose body is its number. */
        void publish(long... numbers) {
            for (long number : numbers) {
                send(number, false, Letter.of("m" + number).persistent());
            }
        }

        void resend(long... numbers) {
            for (long number : numbers) {
                send(number, true, Letter.of("m" + number).persistent());
            }
        }

        void send(long number, boolean resent, Letter letter) {
            outcomes.remove(number);
            Publication publication = new Publication(
                    letter.message(), number, 1_000, 1, loop(), (settled, outcome) -> outcomes.put(number, outcome));
            run(() -> leader().publish(loop(), new NumberedPublish(origin.id(), number, resent, publication)));
        }

        void subscribe(int prefetch, boolean exclusive) {
            subscribe(prefetch, exclusive, 0);
        }

        void subscribe(int prefetch, boolean exclusive, int priority) {
            terms = new Subscription("c" + origin.id(), false, exclusive, prefetch, false, priority);
            node.advance(1);
            subscribedMillis = node.nowMillis();
            run(() -> consumer = leader().subscribe(loop(), terms, this));
        }

        void settle(Settlement how, String body) {
            run(() -> leader().settle(loop(), how, held.remove(body)));
        }

        void resume() {
            resume(Resumption.Replaced.NOTHING);
        }

        /** Resumes its consumer, and claims that consumer's unsettled deliveries. */
        void resume(Resumption.Replaced replaced) {
            long replaces = replaced.consumers().isEmpty() ? 0 : consumer;
            List<Resumption.Consumer> consumers = terms == null
                    ? List.of()
                    : List.of(new Resumption.Consumer(terms, this, servedEpoch, subscribedMillis, replaces));
            List<Delivery> claimed = List.copyOf(held.values());
            List<Resumption.Claim> claims = claimed.stream()
                    .map(one -> new Resumption.Claim(claimEpoch, one.position(), 0))
                    .toList();
            answers.clear();
            heard.clear();
            run(() -> leader().resume(
                            loop(),
                            new Resumption(origin, origin.allLoops(), resendFrom, consumers, claims, replaced),
                            reply -> {
                                answers.add(reply);
                                if (reply instanceof QueueReply.Answered<Resumed> answered) {
                                    adopt(answered.value(), claimed);
                                }
                            }));
        }

        private void adopt(Resumed resumed, List<Delivery> claimed) {
            assertThat(heard).as("deliveries before the answer").isEmpty();
            claimEpoch = resumed.epoch();
            resumed.consumers().forEach(number -> consumer = number);
            held.clear();
            for (int i = 0; i < claimed.size(); i++) {
                Delivery old = claimed.get(i);
                if (resumed.attempts().get(i) > 0) {
                    held.put(
                            RecordingChannel.body(old),
                            new Delivery(
                                    old.message(),
                                    old.position(),
                                    resumed.attempts().get(i),
                                    0,
                                    0));
                }
            }
        }

        List<Integer> attempts() {
            return answers.get(0).orThrow("q").attempts();
        }

        @Override
        public void subscribed(ConsumeOutcome outcome) {
            if (outcome != ConsumeOutcome.ACCEPTED) {
                heard.add(outcome.name());
            }
        }

        @Override
        public void delivered(Delivery delivery) {
            servedEpoch = epoch;
            heard.add(describe(delivery));
            held.put(RecordingChannel.body(delivery), delivery);
        }

        @Override
        public void cancelled(Cancellation why) {
            heard.add(why.name());
        }

        @Override
        public void wantsCredit() {}

        @Override
        public void creditReturned(int count) {}

        @Override
        public void creditRequired(boolean required) {}
    }
}

package io.jumpmq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Fetched;
import io.jumpmq.broker.queue.port.Origin;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.port.Subscriber;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.runtime.MessageStore;
import io.jumpmq.broker.runtime.QueueRegistry;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Simulates leader transfers of a queue, and hides them from one client: the client keeps the same {@link QueuePort},
 * and its consumers and unsettled deliveries are registered with each new leader. The leader changes only while the
 * node is idle.
 */
final class HandedOverQueue extends SuccessiveLeaders {
    /**
     * Wraps one of the client's consumers. It forwards the leader's callbacks to the client, except {@code cancelled},
     * so that the client does not notice when a leader resigns.
     */
    private final class Attached {
        final Subscription terms;
        final Subscriber subscriber;
        long number;

        Attached(Subscription terms, Subscriber client) {
            this.terms = terms;
            this.subscriber = proxy(Subscriber.class, (proxy, method, arguments) -> {
                if (method.getName().equals("delivered")) {
                    note((Delivery) arguments[0], this);
                }
                return method.getName().equals("cancelled") ? null : method.invoke(client, arguments);
            });
        }
    }

    private record Outstanding(int attempt, Attached consumer) {}

    /** The consumers, by the numbers that the client knows. */
    private final Map<Long, Attached> consumers = new LinkedHashMap<>();

    private final Map<Long, Outstanding> outstanding = new TreeMap<>();
    private long lastConsumer;

    HandedOverQueue(String name, MessageStore store) {
        super(name, store);
    }

    @Override
    public QueuePort place(QueueRecord queue, QueueRegistry here) {
        QueuePort port = super.place(queue, here);
        return port == leader() ? proxy(QueuePort.class, this::forward) : port;
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    /**
     * Forwards a call to the current leader, and translates the client's consumer numbers and deliveries into that
     * leader's.
     */
    @SuppressWarnings("unchecked")
    private Object forward(Object proxy, Method method, Object[] arguments) throws ReflectiveOperationException {
        switch (method.getName()) {
            case "hashCode" -> {
                return 0;
            }
            case "equals" -> {
                return proxy == arguments[0];
            }
            case "subscribe" -> {
                Attached consumer = new Attached((Subscription) arguments[1], (Subscriber) arguments[2]);
                consumer.number = leader().subscribe((Loop) arguments[0], consumer.terms, consumer.subscriber);
                consumers.put(++lastConsumer, consumer);
                return lastConsumer;
            }
            case "written", "setPrefetch" -> arguments[1] = numberOf(consumers.get(arguments[1]));
            case "unsubscribe" -> arguments[1] = numberOf(consumers.remove(arguments[1]));
            case "settle" ->
                arguments[2] =
                        arguments[2] instanceof Delivery one ? settle(one) : settle((List<Delivery>) arguments[2]);
            case "close" -> {
                arguments[1] = ((List<Long>) arguments[1])
                        .stream()
                                .map(number -> numberOf(consumers.remove(number)))
                                .toList();
                arguments[2] = settle((List<Delivery>) arguments[2]);
            }
            case "get" -> {
                Receiver<QueueReply<Fetched>> answer = (Receiver<QueueReply<Fetched>>) arguments[2];
                arguments[2] = (Receiver<QueueReply<Fetched>>) reply -> {
                    note(reply.orThrow(this).delivery(), null);
                    answer.receive(reply);
                };
            }
            default -> {}
        }
        return method.invoke(leader(), arguments);
    }

    private static long numberOf(Attached consumer) {
        return consumer == null ? 0 : consumer.number;
    }

    private void note(Delivery delivery, Attached consumer) {
        if (delivery != null && delivery.attempt() != 0) {
            outstanding.put(delivery.position(), new Outstanding(delivery.attempt(), consumer));
        }
    }

    private List<Delivery> settle(List<Delivery> deliveries) {
        return deliveries.stream().map(this::settle).toList();
    }

    private Delivery settle(Delivery delivery) {
        return new Delivery(
                delivery.message(), delivery.position(), outstanding.remove(delivery.position()).attempt, 0, 0);
    }

    /**
     * Starts a new leader, and registers the consumers and deliveries with it. Returns the number of unsettled
     * deliveries, all of which the leader must accept.
     */
    int handOver(SimulatedNode node, Loop from, long epoch) {
        List<Attached> attached = List.copyOf(consumers.values());
        List<Resumption.Consumer> resumed = attached.stream()
                .map(consumer -> new Resumption.Consumer(
                        consumer.terms,
                        consumer.subscriber,
                        leader().serves(consumer.number) ? 1 : -1,
                        attached.indexOf(consumer),
                        0))
                .toList();
        List<Resumption.Claim> claims = new ArrayList<>();
        outstanding.forEach((position, held) -> claims.add(new Resumption.Claim(
                epoch - 1,
                position,
                held.consumer == null ? -1 : attached.indexOf(held.consumer),
                held.consumer == null ? Delivery.NO_BUCKET : Resumption.Claim.WHOLE_QUEUE)));
        replace(node, true, epoch, 0);
        Origin origin = new Origin(1, node.broker().incarnation().node(), 0, 1);
        Resumption resumption = new Resumption(
                origin, origin.allLoops(), Resumption.NO_RESENDS, resumed, claims, Resumption.Replaced.NOTHING);
        from.run(() -> leader().resume(from, resumption, reply -> {
            Resumed answer = reply.orThrow(this);
            assertThat(answer.attempts()).as("the attempts of %s", claims).allMatch(attempt -> attempt > 0);
            for (int i = 0; i < attached.size(); i++) {
                attached.get(i).number = answer.consumers().get(i);
            }
            for (int i = 0; i < claims.size(); i++) {
                int attempt = answer.attempts().get(i);
                outstanding.compute(
                        claims.get(i).position(), (position, held) -> new Outstanding(attempt, held.consumer));
            }
        }));
        return claims.size();
    }
}

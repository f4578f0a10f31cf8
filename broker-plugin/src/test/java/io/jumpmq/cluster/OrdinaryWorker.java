package io.jumpmq.cluster;

import io.jumpmq.amqp.Method;
import io.jumpmq.cluster.OrdinaryApplication.Topology;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.value.FieldTable;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One process of a healthy consumer, which behaves as its {@link OrdinaryApplication} says. It stores a message's result
 * just before it acknowledges the message, so a worker that is killed has stored nothing of what it holds.
 */
final class OrdinaryWorker extends OrdinaryClient {
    private static final int INVALID_ONE_IN = 100;

    /** A delivery that the worker holds. */
    final class Held {
        final OrdinaryWorker worker = OrdinaryWorker.this;
        final long deliveredMillis = node.nowMillis();
        final long tag;
        final String queue;
        final String key;
        final String message;
        long endMillis;

        Held(long tag, String queue, String key, String message) {
            this.tag = tag;
            this.queue = queue;
            this.key = key;
            this.message = message;
            application.waits.delivered(queue, message);
        }

        boolean isOneIn(int times) {
            return times > 0 && Integer.parseInt(message.substring(message.indexOf('-') + 1)) % times == 0;
        }
    }

    private enum State {
        WORKING,
        /** It begins no further job. */
        FINISHING,
        /** It has sent its cancels, and rejects what still arrives. */
        CANCELLING
    }

    private final List<String> queues;
    private final OrdinaryApplication row;
    private final Deque<Held> buffer = new ArrayDeque<>();
    private final List<Held> countingDown = new ArrayList<>();
    private final List<Held> running = new ArrayList<>();
    private final List<Held> batch = new ArrayList<>();
    private State state = State.WORKING;
    private int subscriptions;
    private long pollMillis;

    OrdinaryWorker(RunningApplication application, List<Method> declarations, List<String> queues) {
        super(application, declarations);
        this.row = application.row;
        this.queues = queues;
        if (row.pollMillis == 0) {
            send(new Method.BasicQos(0, row.prefetch, false));
            queues.forEach(
                    queue -> send(new Method.BasicConsume(queue, queue, false, false, false, false, FieldTable.EMPTY)));
            subscriptions = queues.size();
        }
    }

    /** Asks for an orderly stop: the worker finishes its running jobs, stores its batch, and leaves the rest. */
    void stop() {
        state = state == State.WORKING ? State.FINISHING : state;
    }

    Stream<Held> held() {
        return Stream.of(batch, running, countingDown, buffer).flatMap(Collection::stream);
    }

    /** Whether it has subscribed to a queue, and takes another message. */
    boolean hasRoomIn(String queue) {
        return state == State.WORKING
                && subscriptions > 0
                && queues.contains(queue)
                && (row.prefetch == 0 || held().count() < row.prefetch);
    }

    @Override
    void work(long nowMillis) {
        finishDue(countingDown, nowMillis);
        finishDue(running, nowMillis);
        while (state == State.WORKING && !buffer.isEmpty() && running.size() < row.handlers) {
            Held next = buffer.remove();
            boolean waits = next.isOneIn(row.countdownOneIn);
            next.endMillis = nowMillis + (waits ? row.countdownMillis : row.jobMillis / 1_000 * 1_000);
            (waits ? countingDown : running).add(next);
            finishDue(running, nowMillis); // A job of less than a second ends within this step.
        }
        boolean leaves = state == State.FINISHING && running.isEmpty();
        if (!batch.isEmpty()
                && (leaves || batch.size() >= row.batchSize || nowMillis - batch.get(0).endMillis >= row.batchMillis)) {
            batch.forEach(this::store);
            batch.clear();
        }
        if (leaves) {
            leave();
        } else if (row.pollMillis > 0 && nowMillis >= pollMillis) {
            pollMillis = nowMillis + row.pollMillis;
            poll();
        }
    }

    /** Moves the jobs that have ended into the batch. */
    private void finishDue(List<Held> jobs, long nowMillis) {
        jobs.removeIf(job -> job.endMillis <= nowMillis && batch.add(job));
    }

    private void store(Held held) {
        if (!held.isOneIn(row.countdownOneIn)) {
            application.waits.progressed(held.queue);
        }
        if (row.topology == Topology.DEAD_LETTER_QUEUE && held.isOneIn(INVALID_ONE_IN)) {
            send(new Method.BasicReject(held.tag, false));
        } else {
            application.stored(held.message);
            send(new Method.BasicAck(held.tag, false));
        }
    }

    private void poll() {
        send(new Method.BasicGet(queues.get(0), false));
    }

    private void leave() {
        if (row.rejectsItsBuffer) {
            state = State.CANCELLING;
            buffer.forEach(held -> send(new Method.BasicReject(held.tag, true)));
            buffer.clear();
            queues.forEach(queue -> send(new Method.BasicCancel(queue, false)));
        } else {
            close();
        }
    }

    @Override
    void received(Method method, SimulatedClient.@Nullable Content content) {
        if (method instanceof Method.BasicDeliver delivery && state == State.CANCELLING) {
            send(new Method.BasicReject(delivery.deliveryTag(), true));
        } else if (method instanceof Method.BasicDeliver delivery) {
            buffer.add(new Held(delivery.deliveryTag(), delivery.consumerTag(), delivery.routingKey(), content.body()));
        } else if (method instanceof Method.BasicGetOk got) {
            buffer.add(new Held(got.deliveryTag(), queues.get(0), got.routingKey(), content.body()));
            poll();
        } else if (method instanceof Method.BasicCancelOk && --subscriptions == 0) {
            close();
        }
    }
}

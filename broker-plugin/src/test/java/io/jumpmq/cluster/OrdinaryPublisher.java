package io.jumpmq.cluster;

import io.jumpmq.amqp.Method;
import io.jumpmq.cluster.OrdinaryApplication.Topology;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.simulation.UnconfirmedMessages;
import io.jumpmq.value.FieldTable;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Publishes an application's messages with confirms. It also plays the other subscriber, and the clients that await replies. */
final class OrdinaryPublisher extends OrdinaryClient {
    private static final long REPLY_INTERVAL_MILLIS = 60_000;
    private static final long BROADCAST_INTERVAL_MILLIS = 1_800_000;

    private final String name = "m" + application.nextConnectionId();
    private final UnconfirmedMessages unconfirmed = new UnconfirmedMessages();
    private long sideMessageMillis;

    OrdinaryPublisher(RunningApplication application, List<Method> declarations) {
        super(application, declarations);
        send(new Method.ConfirmSelect(false));
        String other = application.objects.subscriberQueue();
        if (!other.isEmpty()) {
            send(new Method.BasicConsume(other, other, false, true, false, false, FieldTable.EMPTY));
        }
    }

    @Override
    void work(long nowMillis) {
        for (String key : application.dueKeys(nowMillis)) {
            String message = unconfirmed.next(name);
            application.publishing(key, message);
            publish(application.objects.entrance(), key, message);
        }
        if (nowMillis < sideMessageMillis) {
            return;
        }
        if (application.row.topology == Topology.REPLY_QUEUES) {
            sideMessageMillis = nowMillis + REPLY_INTERVAL_MILLIS;
            send(new Method.QueueDeclare("", false, false, true, true, false, FieldTable.EMPTY));
        } else if (application.row.topology == Topology.DEVICE_QUEUES) {
            sideMessageMillis = nowMillis + BROADCAST_INTERVAL_MILLIS;
            publish(application.objects.broadcast(), "", unconfirmed.next("broadcast"));
        }
    }

    @Override
    void received(Method method, SimulatedClient.@Nullable Content content) {
        if (method instanceof Method.BasicAck ack) {
            unconfirmed.settle(ack).stream()
                    .filter(message -> message.startsWith(name))
                    .forEach(application::confirmed);
        } else if (method instanceof Method.QueueDeclareOk declared
                && !declared.queue().startsWith(application.objects.prefix)) {
            String queue = declared.queue();
            send(new Method.BasicConsume(queue, queue, false, true, false, false, FieldTable.EMPTY));
            publish("", queue, unconfirmed.next("reply"));
        } else if (method instanceof Method.BasicDeliver delivery
                && content.body().startsWith("reply")) {
            send(new Method.BasicCancel(delivery.consumerTag(), false)); // That deletes the queue.
        }
    }
}

package io.jumpmq.cluster;

import io.jumpmq.amqp.Method;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A connection of a {@link RingStatusStory} that consumes one queue, with one handler. */
final class StatusWorker implements SimulatedClient.Listener {
    private static final long TIMEOUT_MILLIS = 20_000;

    private static final int CHANNEL = 1;
    private static final long EXTENDED_MILLIS = 90_000;

    /** What a queue meets during an episode, and how long each job then takes. */
    enum Incident {
        NONE(0),
        HANG(Long.MAX_VALUE),
        HANG_WITH_TIMEOUTS(Long.MAX_VALUE),
        SLOW_CONSUMER(3_000),
        HOT_KEY(500),
        LONG_JOBS(45_000),
        EXTENDED_JOBS(EXTENDED_MILLIS),
        PAUSE(0),
        DEAD_CONSUMER(0),
        CRASH_LOOP(0),
        REQUEUES(0);

        final long jobMillis;

        Incident(long jobMillis) {
            this.jobMillis = jobMillis;
        }

        boolean hangs() {
            return jobMillis == Long.MAX_VALUE;
        }
    }

    final ClusteredNode node;

    private final StatusShard shard;
    private final Incident incident;
    private final SimulatedClient peer;
    private final NavigableMap<Long, Long> jobsByTag = new TreeMap<>();
    private final Map<Long, Object> receiptsByTag = new TreeMap<>();
    private long beganMillis = -1;
    private boolean isOpen = true;

    StatusWorker(ClusteredNode node, int id, StatusShard shard, int prefetch) {
        this.node = node;
        this.shard = shard;
        this.incident = shard.incident;
        this.peer = new SimulatedClient(node.broker(), id, node.broker().loops().get(0), this);
        FieldTable arguments = incident == Incident.HANG_WITH_TIMEOUTS
                ? FieldTable.of(Map.of("x-consumer-timeout", TIMEOUT_MILLIS))
                : FieldTable.of(Map.of("x-receipts", incident == Incident.EXTENDED_JOBS));
        peer.send(CHANNEL, new Method.ChannelOpen());
        peer.send(CHANNEL, new Method.BasicQos(0, prefetch, false));
        peer.send(CHANNEL, new Method.BasicConsume(shard.name, "c", false, false, false, false, arguments));
    }

    void work(long nowMillis) {
        peer.tick();
        peer.listen();
        while (isOpen && !jobsByTag.isEmpty()) {
            long tag = jobsByTag.firstKey();
            if (beganMillis < 0) {
                begin(tag, nowMillis);
            }
            if (nowMillis - beganMillis < incident.jobMillis) {
                return;
            }
            beganMillis = -1;
            long job = jobsByTag.remove(tag);
            switch (incident) {
                case CRASH_LOOP -> hangUp();
                case REQUEUES -> peer.send(CHANNEL, new Method.BasicNack(tag, false, true));
                default -> {
                    peer.send(CHANNEL, new Method.BasicAck(tag, false));
                    shard.finished(job);
                }
            }
        }
    }

    private void begin(long tag, long nowMillis) {
        beganMillis = nowMillis;
        if (incident == Incident.EXTENDED_JOBS) {
            FieldTable headers = FieldTable.of(Map.of("receipt", receiptsByTag.get(tag), "ms", 2 * EXTENDED_MILLIS));
            peer.publish(CHANNEL, "amq.delivery", "extend", MessageProperties.NONE.with(headers), "");
        }
    }

    /** The job that its handler runs; -1 if there is none. */
    long running() {
        return isOpen && beganMillis >= 0 ? jobsByTag.firstEntry().getValue() : -1;
    }

    boolean isOpen() {
        return isOpen;
    }

    void hangUp() {
        isOpen = false;
        peer.hangUp();
    }

    @Override
    public void received(int channel, Method method, SimulatedClient.@Nullable Content content) {
        if (method instanceof Method.BasicDeliver delivery) {
            jobsByTag.put(delivery.deliveryTag(), Long.parseLong(content.body()));
            if (incident == Incident.EXTENDED_JOBS) {
                receiptsByTag.put(
                        delivery.deliveryTag(), content.properties().headers().get("x-receipt"));
            }
        } else if (method instanceof Method.BasicCancel
                || method instanceof Method.ChannelClose
                || method instanceof Method.ConnectionClose) {
            hangUp();
        }
    }
}

package io.jumpmq.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.dedup.CopyMark;
import io.jumpmq.session.amqp091.BasicFormat;
import io.jumpmq.simulation.SimulatedClient;
import io.jumpmq.value.FieldTable;
import io.jumpmq.value.MessageProperties;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One message of a {@link KeyedWorkStory}. When a consumer publishes it again to retry it, that copy is another job
 * with the same id.
 */
final class Job {
    /** What happens when a consumer processes a message. */
    enum Fate {
        HEALTHY,
        /** The first attempt fails. */
        FLAKY,
        /** Every attempt fails. */
        POISON,
        /** Every attempt kills the consumer. */
        FATAL,
        /** During an incident, every attempt ends the consumer, by a crash or in order, and no consumer gives up. */
        CRASH_LOOP,
        /** During an incident, every attempt hangs its handler. */
        HANGING,
        /** During an incident, the consumer requeues all its deliveries together if this one is among them. */
        SPOILS_BATCH
    }

    /** The jobs are numbered in the order of their creation. */
    final int number;

    final String name;
    final String exchange;
    final String key;
    final String id;
    final Fate fate;

    /**
     * How many spaces follow its name in the body. Large jobs use up credit, so that a transfer moves them in parts.
     */
    int padding;

    /** How long its next successful attempt takes. Later ones take no time. */
    int millis;

    /** The {@link CopyMark} that it has taken over from a delivery; null unless it is such a copy. */
    @Nullable String copyMark;

    /** The client that published it last. */
    int publisher;

    /** How many workers its shovel had started before it was created. */
    int earlierWorkers;

    int publishes;
    int failures;
    boolean isConfirmed;

    /** Whether an attempt has failed because of an outage. */
    boolean hasMetOutage;

    /** Whether the queue may be unable to try enough of its tenant's keys to recognize that outage. */
    boolean mayFailAlone;

    /** Whether a consumer has held it while a message of a fatal tenant crashed that consumer. */
    boolean hasMetFatalTenant;

    /** Whether an operator has fetched it in order to move it. It may then arrive out of order or twice. */
    boolean isMoved;

    Job(int number, String exchange, String key, Fate fate) {
        this(number, exchange, key, key + " " + number, fate);
    }

    private Job(int number, String exchange, String key, String id, Fate fate) {
        this.number = number;
        this.name = key + " " + number;
        this.exchange = exchange;
        this.key = key;
        this.id = id;
        this.fate = fate;
    }

    Job copy(int newNumber) {
        return new Job(newNumber, RingClient.RING, key, id, Fate.HEALTHY);
    }

    /** The part of a key before its hyphen. The other keys are spread over a few tenants by their numbers. */
    static String tenantOf(String key) {
        int hyphen = key.indexOf('-');
        return hyphen >= 0
                ? key.substring(0, hyphen)
                : "t" + key.charAt(0) + Integer.parseInt(key.substring(1)) % (key.startsWith("k") ? 3 : 8);
    }

    /** The routing key of a key's jobs. In a run with tenants, its first word is the tenant. */
    static String routingKeyOf(String key, WorkPlan plan) {
        return plan.hasTenants() ? tenantOf(key) + "." + key : key;
    }

    /** A key as a queue knows it. */
    static byte[] fullKeyOf(String key, boolean isQualified, WorkPlan plan) {
        return ((isQualified ? tenantOf(key) + "/" : "") + routingKeyOf(key, plan)).getBytes(UTF_8);
    }

    MessageProperties properties(WorkPlan plan) {
        Map<String, String> headers =
                new TreeMap<>(Map.of("x-deduplication-header", id, QueueChanger.KEY_HEADER, routingKeyOf(key, plan)));
        if (copyMark != null) {
            headers.put(CopyMark.HEADER, copyMark);
        }
        if (plan.hasTenants()) {
            headers.put(WorkQueue.TENANT_HEADER, tenant());
        }
        return SimulatedClient.PERSISTENT.with(FieldTable.of(headers));
    }

    /** Its message without the body, for finding its queue. */
    Message message(WorkPlan plan) {
        return BasicFormat.INSTANCE.message(
                exchange, routingKeyOf(key, plan).getBytes(UTF_8), properties(plan), new byte[0]);
    }

    String tenant() {
        return tenantOf(key);
    }

    boolean isCopy() {
        return !id.equals(name);
    }

    boolean isShovelled() {
        return !exchange.equals(RingClient.RING);
    }

    @Override
    public String toString() {
        return name + " (" + fate + ", to " + exchange + ")";
    }
}

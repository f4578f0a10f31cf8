package io.jumpmq.management.api.queues;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.queue.settings.Weights;
import io.jumpmq.metrics.QueueEvent;
import io.jumpmq.ring.Assignment;
import io.jumpmq.ring.Assignment.Member;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs what queues report, one line for each event. */
public final class QueueEventLog {
    private static final Logger ELASTIC = LoggerFactory.getLogger("jumpmq.elastic");
    private static final Logger SERVER = LoggerFactory.getLogger("jumpmq.server");
    private static final int MAX_CAUSES = 5;

    private QueueEventLog() {}

    /** Logs an event. The queue's {@code toString} names it. */
    public static void log(Object queue, QueueEvent event) {
        if (event instanceof QueueEvent.Reassigned change) {
            ELASTIC.info("{}: {}", queue, describe(change));
        } else if (event instanceof QueueEvent.Crowded crowded) {
            ELASTIC.warn(
                    "{}: nearly all messages fall into bucket {}, so one consumer gets them all: they have {} {}."
                            + " Give the messages different keys, or declare the queue with another x-hash-header or x-hash-property",
                    queue,
                    crowded.bucket(),
                    crowded.lacksKeys() ? "no" : "the same",
                    crowded.source());
        } else if (event instanceof QueueEvent.ConsumerWarning warning) {
            ELASTIC.warn("{}: {}", queue, warning.text());
        } else if (event instanceof QueueEvent.Paused pause) {
            SERVER.info(
                    "{} {}",
                    queue,
                    pause.hasEnded() ? "has resumed its deliveries" : "is paused, and delivers nothing");
        } else if (event instanceof QueueEvent.OutageBegan outage) {
            ELASTIC.warn(
                    "{}: an outage has begun: all keys have failed for {} s. Check the service behind its consumers",
                    queue,
                    outage.millis() / 1000);
        } else if (event instanceof QueueEvent.OutageEnded outage) {
            ELASTIC.info("{}: the outage has ended after about {} s", queue, outage.millis() / 1000);
        } else if (event instanceof QueueEvent.TenantOutage outage && outage.hasEnded()) {
            ELASTIC.info("{}: the outage of tenant '{}' has ended", queue, outage.tenant());
        } else if (event instanceof QueueEvent.TenantOutage outage) {
            ELASTIC.warn(
                    "{}: an outage of tenant '{}' has begun: all its keys fail. Check what the consumers need for this tenant",
                    queue,
                    outage.tenant());
        } else if (event instanceof QueueEvent.NoConsumers none && none.hasEnded()) {
            ELASTIC.info("{}: messages no longer wait for a consumer to subscribe", queue);
        } else if (event instanceof QueueEvent.NoConsumers) {
            ELASTIC.warn("{} has messages, but no consumers. Start a consumer", queue);
        } else if (event instanceof QueueEvent.NoPrefetchLimit unlimited && unlimited.hasEnded()) {
            ELASTIC.info("{}: member '{}' no longer keeps messages from other consumers", queue, unlimited.member());
        } else if (event instanceof QueueEvent.NoPrefetchLimit unlimited) {
            ELASTIC.warn(
                    "{}: member '{}' has no prefetch limit, so messages wait in its buffer, where no other consumer can"
                            + " get them. Set a prefetch limit (basic.qos)",
                    queue,
                    unlimited.member());
        } else if (event instanceof QueueEvent.WaitTimedOut drain) {
            SERVER.warn(
                    "{}: ordered exchange '{}' no longer waits for queue '{}', which {} for {} ms;"
                            + " the keys that moved may be processed out of order",
                    queue,
                    drain.exchange(),
                    drain.queue(),
                    drain.isUnreachable() ? "was unreachable" : "settled no older message",
                    drain.timeoutMillis());
        } else if (event instanceof QueueEvent.ChainTimedOut chain) {
            SERVER.warn(
                    "{}: ordered exchange '{}' ended a chain of waits, because queue '{}' {} after an earlier wait had"
                            + " timed out; the keys that moved may be processed out of order",
                    queue,
                    chain.exchange(),
                    chain.queue(),
                    chain.isUnreachable() ? "was unreachable" : "settled no older message");
        } else if (event instanceof QueueEvent.DeliveriesOvertaken overtaken) {
            SERVER.warn(
                    "{} was deleted with unacknowledged deliveries, so the keys that it had on ordered exchange '{}'"
                            + " may be processed out of order",
                    queue,
                    overtaken.exchange());
        } else if (event instanceof QueueEvent.PausesLeft left) {
            SERVER.warn(
                    "{}: the ring of exchange '{}' changed to epoch {}, and may now route {} of its paused keys to other"
                            + " queues, where they are not paused. 'jumpmq ring show' lists them; pause them again there",
                    queue,
                    left.exchange(),
                    left.ringEpoch(),
                    left.keys());
        } else if (event instanceof QueueEvent.PausesDeleted deleted) {
            SERVER.warn(
                    "{} was deleted while {} of its keys were paused. If a ring now routes these keys to other queues,"
                            + " they are not paused there",
                    queue,
                    deleted.keys());
        } else if (event instanceof QueueEvent.GateFull) {
            SERVER.warn(
                    "{} exceeds its length limit with messages that wait for their keys' old queue on a ring. It drops"
                            + " none of them; see 'jumpmq ring show'",
                    queue);
        } else if (event instanceof QueueEvent.WaitReachedLimit limit) {
            SERVER.warn(
                    "{} no longer waits for queue '{}', because the waiting messages have reached their TTL or the length"
                            + " limit. The keys that exchange '{}' has moved may be processed out of order; the policy key"
                            + " 'ordered' with the value true makes them wait",
                    queue,
                    limit.awaited(),
                    limit.exchange());
        } else if (event instanceof QueueEvent.Retrying retrying) {
            SERVER.warn(
                    "{}: queue '{}' is full or down, so its due messages wait and are retried every second",
                    retrying.exchange(),
                    retrying.destination());
        } else if (event instanceof QueueEvent.RoutingFailed failed) {
            SERVER.warn(
                    "{} keeps messages that its exchange cannot route, and retries them: {}", queue, failed.reason());
        } else if (event instanceof QueueEvent.Abandoned abandoned) {
            SERVER.warn(
                    "{} has had no consumer for {} ms (x-retire-after), {}",
                    queue,
                    abandoned.millis(),
                    abandoned.refusal() == null
                            ? "so it leaves the ring of exchange '" + abandoned.exchange() + "'. Bind it to return it"
                            : "but it cannot retire: " + abandoned.refusal());
        } else if (event instanceof QueueEvent.Retiring retiring) {
            SERVER.info(
                    "{} is retiring from exchange '{}': moving {} messages to their keys' new queues",
                    queue,
                    retiring.exchange(),
                    retiring.messages());
        } else if (event instanceof QueueEvent.RetirementStalled stalled) {
            SERVER.warn(
                    "{}: its retirement from exchange '{}' waits because {}{}",
                    queue,
                    stalled.exchange(),
                    stalled.obstacle(),
                    stalled.defersBind()
                            ? ". Its bind and its consumers wait too; 'jumpmq ring drain --cancel' returns it to the ring"
                                    + " now, but gives up the order of its keys"
                            : "");
        } else if (event instanceof QueueEvent.BindDeferred deferred) {
            SERVER.info(
                    "{} was bound to exchange '{}' while it retires; it returns to the ring when its messages have moved",
                    queue,
                    deferred.exchange());
        } else if (event instanceof QueueEvent.RetirementEnded ended && ended.wasInterrupted()) {
            SERVER.warn(
                    "{}: its retirement from exchange '{}' was interrupted, so its keys may be processed out of order;"
                            + " this node moved {} messages, and {} are left",
                    queue,
                    ended.exchange(),
                    ended.moved(),
                    ended.left());
        } else if (event instanceof QueueEvent.RetirementEnded ended) {
            SERVER.info(
                    "{}: its retirement from exchange '{}' has ended; this node moved {} messages, and {} are left",
                    queue,
                    ended.exchange(),
                    ended.moved(),
                    ended.left());
        } else if (event instanceof QueueEvent.DeliveryTimedOut late) {
            ELASTIC.warn(
                    "{}: a consumer has not settled a message of the key {} within the consumer timeout, so the queue has"
                            + " taken it back. If its handler does not hang, raise x-consumer-timeout",
                    queue,
                    describe(late.key()));
        } else if (event instanceof QueueEvent.StateLost lost) {
            SERVER.warn(
                    "{}: cannot read the state record at position {}. No message is lost, but the queue may have"
                            + " forgotten message ids, paused keys, ring barriers or assignment numbers. Check the disk",
                    queue,
                    lost.position());
        }
    }

    /** A key in the form in which the commands take it. */
    private static String describe(byte[] key) {
        String text = new String(key, UTF_8);
        return Arrays.equals(text.getBytes(UTF_8), key)
                ? "'" + text + "'"
                : "--hex " + HexFormat.of().formatHex(key);
    }

    static String describe(QueueEvent.Reassigned event) {
        Assignment before = event.before();
        Assignment after = event.after();
        List<String> causes = new ArrayList<>();
        for (Member member : before.members()) {
            if (after.member(member.id()) == null) {
                causes.add("member '" + member.id() + "' " + (member.present() ? "left" : "was forgotten"));
            }
        }
        for (Member member : after.members()) {
            Member old = before.member(member.id());
            String change = change(old, member, event);
            if (change != null) {
                causes.add("member '" + member.id() + "' " + change);
            }
        }
        int moved = after.forEachMove(before, (bucket, from, to) -> {});
        return String.format(
                Locale.ROOT,
                "%s%s; %.1f %% of keys moved (%d of %d buckets); members now: %d",
                String.join(", ", causes.subList(0, Math.min(MAX_CAUSES, causes.size()))),
                causes.size() > MAX_CAUSES ? " and " + (causes.size() - MAX_CAUSES) + " more changes" : "",
                100.0 * moved / after.bucketCount(),
                moved,
                after.bucketCount(),
                after.members().stream().filter(Member::present).count());
    }

    /** Describes how a member has changed; null if it has not. */
    private static @Nullable String change(@Nullable Member old, Member now, QueueEvent.Reassigned event) {
        Number weight = Weights.valueOf(Weights.unscaled(now.weight(), event.scaleAfter()));
        if (!now.present()) {
            return now.equals(old) ? null : "left";
        } else if (old == null || !old.present()) {
            return (old == null ? "joined" : "returned") + " with weight " + weight;
        }
        Number former = Weights.valueOf(Weights.unscaled(old.weight(), event.scaleBefore()));
        return former.equals(weight) ? null : "changed weight from " + former + " to " + weight;
    }
}

package io.jumpmq.cluster.queue;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.port.NumberedPublish;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.port.UnackedDeliveries;
import io.jumpmq.broker.queue.stats.QueueStat;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Speaks the protocols of earlier releases at the origin's end of a lane; {@link OldOriginAdapter} does so at the
 * other.
 *
 * <p>Before version 4, a leader identifies publishes and deliveries by their count on the lane. Before version 3 it
 * also has no resumptions, and does not announce its version.
 */
final class OldLeaderAdapter {
    private record Probe(Resumption resumption, boolean outlivesLane, Receiver<QueueReply<Resumed>> answer) {}

    private final OriginLane lane;
    private final LeaderLink link;
    private final LeaderNode peer;
    private final Loop loop;

    /** By their count on the lane. */
    private final UnackedDeliveries<Publication> unanswered = new UnackedDeliveries<>();

    /** The resumptions that wait until the peer's version is known, by queue. */
    private final Map<Long, Probe> probes = new LinkedHashMap<>();

    /** How many deliveries that need a settlement have arrived. */
    private long deliveries;

    OldLeaderAdapter(OriginLane lane, LeaderLink link) {
        this.lane = lane;
        this.link = link;
        this.peer = link.peer();
        this.loop = link.loop();
    }

    /** Sends a request that every version knows. A peer that answers it without having announced a version is old. */
    void resume(long queue, Resumption resumption, boolean outlivesLane, Receiver<QueueReply<Resumed>> answer) {
        Probe probe = new Probe(resumption, outlivesLane, answer);
        probes.put(queue, probe);
        lane.ask(
                Order.STAT,
                queue,
                reply -> {
                    if (probes.remove(queue, probe)) {
                        answer.receive(
                                reply instanceof QueueReply.Answered<QueueStat> stat
                                        ? new QueueReply.Answered<>(subscribe(
                                                queue, resumption, stat.value().next()))
                                        : new QueueReply.Unreachable<>());
                    }
                },
                FiguresCodec::readStat);
    }

    private Resumed subscribe(long queue, Resumption resumption, long nextPosition) {
        List<Long> numbers = new ArrayList<>();
        for (Resumption.Consumer consumer : resumption.consumers()) {
            long number = peer.newConsumer(consumer.terms().tag());
            lane.subscribe(queue, number, consumer.terms(), consumer.subscriber());
            numbers.add(number);
        }
        return new Resumed(
                0,
                nextPosition,
                numbers,
                Collections.nCopies(resumption.claims().size(), Resumed.REFUSED));
    }

    void versionAnnounced() {
        Map<Long, Probe> waiting = new LinkedHashMap<>(probes);
        probes.clear();
        waiting.forEach((queue, probe) -> lane.resume(queue, probe.resumption, probe.outlivesLane, probe.answer));
    }

    void detach(long queue) {
        probes.remove(queue);
    }

    /** Counts a delivery. Attempts continue from lane to lane, so that those of an earlier lane match nothing. */
    int nextAttempt() {
        deliveries++;
        return link.nextAttempt();
    }

    /** A delivery's count on this lane; 0 or less if it came over an earlier lane. */
    long tagOf(int attempt) {
        return deliveries - Integer.toUnsignedLong(link.lastAttempt() - attempt);
    }

    void writeTags(ByteBuf out, DeliveryRuns runs) {
        TagRuns tags = new TagRuns();
        runs.forEach((queue, position, attempt) -> {
            if (tagOf(attempt) > 0) {
                tags.add(tagOf(attempt));
            }
        });
        tags.write(out);
    }

    void publish(long queue, NumberedPublish publish) {
        if (lane.speaksVersion3()) {
            unanswered.add(publish.publication());
            lane.write(Order.NUMBERED_PUBLISH, queue, publish);
        } else {
            publish(queue, publish.publication());
        }
    }

    void publish(long queue, Publication publication) {
        unanswered.add(publication);
        lane.write(queue, publication);
    }

    void acceptedUpTo(long count) {
        answerUpTo(count, PublishOutcome.ACCEPTED);
    }

    void answered(long count, PublishOutcome outcome) {
        Publication publication = unanswered.take(count);
        if (publication != null) {
            publication.answer(loop, outcome);
        }
    }

    void failAll(PublishOutcome outcome) {
        answerUpTo(unanswered.nextTag() - 1, outcome);
    }

    private void answerUpTo(long count, PublishOutcome outcome) {
        unanswered.takeUpTo(count, (each, publication) -> publication.answer(loop, outcome));
    }
}

package io.jumpmq.cluster.queue;

import io.jumpmq.broker.catalog.codec.Codec;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.broker.queue.port.Origin;
import io.jumpmq.broker.queue.port.Resumed;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.cluster.link.Wire;
import io.jumpmq.cluster.link.WireCodecs;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntSupplier;

/** Encodes a {@link Resumption} and its answer. Consumers are known by their numbers on the origin's node. */
final class ResumptionCodec {
    /** The flags of a subscription. */
    private static final int NO_ACK = 1;

    private static final int HAS_MEMBER = 2;
    private static final int ASSIGNMENT_HEADERS = 4;

    // The wire codes for a granted claim. A refused claim is sent as its code from Resumed.
    private static final int GRANTED = 1;
    private static final int BUCKET_ONLY = 2;

    private static final Codec<Subscription> TERMS = new Codec<>(ResumptionCodec::write, ResumptionCodec::readTerms);
    private static final Codec<Received> RECEIVED = WireCodecs.record(
            Received.class,
            Map.of(
                    "origin", WireCodecs.record(Origin.class, Map.of("node", WireCodecs.omitted(NodeId.of(0, 0)))),
                    "consumers", WireCodecs.listOf(WireCodecs.record(ReceivedConsumer.class, Map.of("terms", TERMS)))));

    /**
     * A resumption as it arrives.
     *
     * @param lane rises with each lane that the origin opens to this node
     * @param outlivesLane whether the origin will resume again if this lane breaks
     */
    record Received(
            Origin origin,
            long lane,
            boolean outlivesLane,
            long resendFrom,
            List<ReceivedConsumer> consumers,
            List<Resumption.Claim> claims) {}

    /** A {@link Resumption.Consumer} as it arrives, with its number at the origin. */
    record ReceivedConsumer(long number, Subscription terms, long servedEpoch, long subscribedMillis, long replaces) {}

    private ResumptionCodec() {}

    static void write(ByteBuf out, Resumption resumption, long lane, boolean outlivesLane, List<Long> numbers) {
        List<ReceivedConsumer> consumers = new ArrayList<>();
        for (Resumption.Consumer one : resumption.consumers()) {
            long number = numbers.get(consumers.size());
            consumers.add(new ReceivedConsumer(
                    number, one.terms(), one.servedEpoch(), one.subscribedMillis(), one.replaces()));
        }
        RECEIVED.write(
                out,
                new Received(
                        resumption.origin(),
                        lane,
                        outlivesLane,
                        resumption.resendFrom(),
                        consumers,
                        resumption.claims()));
    }

    /**
     * Reads a resumption.
     *
     * @param peer the origin's node, which is not sent
     */
    static Received read(ByteBuf in, NodeId peer) {
        Received sent = RECEIVED.read(in);
        Origin origin = new Origin(sent.origin.id(), peer, sent.origin.loop(), sent.origin.loops());
        return new Received(origin, sent.lane, sent.outlivesLane, sent.resendFrom, sent.consumers, sent.claims);
    }

    /** Writes all terms but those of {@link Numbers#CONCURRENCY} and {@link Numbers#WORKER}. */
    static void write(ByteBuf out, Subscription terms) {
        Wire.writeString(out, terms.tag());
        boolean hasMember = !terms.member().equals(MemberOptions.DEFAULT);
        out.writeByte((terms.noAck() ? NO_ACK : 0)
                | (hasMember ? HAS_MEMBER : 0)
                | (terms.member().assignmentHeaders() ? ASSIGNMENT_HEADERS : 0));
        out.writeBoolean(terms.exclusive());
        out.writeInt(terms.prefetch());
        out.writeBoolean(terms.needsCredit());
        out.writeInt(terms.priority());
        if (hasMember) {
            Wire.writeString(out, Objects.requireNonNullElse(terms.member().id(), ""));
            out.writeInt(terms.member().weight()).writeLong(terms.member().token());
        }
    }

    static Subscription readTerms(ByteBuf in) {
        String tag = Wire.readString(in);
        int flags = in.readByte();
        return new Subscription(
                tag,
                (flags & NO_ACK) != 0,
                in.readBoolean(),
                in.readInt(),
                in.readBoolean(),
                in.readInt(),
                (flags & HAS_MEMBER) == 0 ? MemberOptions.DEFAULT : readMember(in, flags));
    }

    private static MemberOptions readMember(ByteBuf in, int flags) {
        String id = Wire.readString(in);
        int weight = in.readInt();
        Wire.require(weight >= 1 && weight <= MemberOptions.MAX_WEIGHT, "a member's weight is out of range");
        return new MemberOptions(id.isEmpty() ? null : id, weight, in.readLong(), (flags & ASSIGNMENT_HEADERS) != 0);
    }

    /**
     * Writes the answer to a resumption: which consumers and deliveries were accepted. The origin has its own consumer
     * numbers, and the caller has already written the deliveries' attempt numbers.
     */
    static void write(ByteBuf out, Resumed resumed) {
        out.writeLong(resumed.epoch()).writeLong(resumed.nextPosition());
        resumed.consumers().forEach(number -> out.writeBoolean(number != Resumed.REFUSED));
        for (int i = 0; i < resumed.attempts().size(); i++) {
            int attempt = resumed.attempts().get(i);
            int granted = resumed.bucketOnly().contains(i) ? BUCKET_ONLY : GRANTED;
            out.writeByte(Resumed.isGranted(attempt) ? granted : attempt);
        }
    }

    /**
     * Reads the answer to a resumption.
     *
     * @param nextAttempt supplies the attempt number of each accepted delivery
     */
    static Resumed readResumed(ByteBuf in, List<Long> numbers, int claims, IntSupplier nextAttempt) {
        long epoch = in.readLong();
        long nextPosition = in.readLong();
        List<Long> consumers = new ArrayList<>();
        for (long number : numbers) {
            consumers.add(in.readBoolean() ? number : Resumed.REFUSED);
        }
        List<Integer> attempts = new ArrayList<>();
        Set<Integer> bucketOnly = new HashSet<>();
        for (int i = 0; i < claims; i++) {
            int outcome = in.readByte();
            attempts.add(Resumed.isGranted(outcome) ? nextAttempt.getAsInt() : outcome);
            if (outcome == BUCKET_ONLY) {
                bucketOnly.add(i);
            }
        }
        return new Resumed(epoch, nextPosition, consumers, attempts, bucketOnly);
    }
}

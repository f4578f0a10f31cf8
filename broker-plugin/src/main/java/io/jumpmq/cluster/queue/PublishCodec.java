package io.jumpmq.cluster.queue;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.NumberedPublish;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishSource;
import io.jumpmq.broker.queue.port.RouteVersion;
import io.jumpmq.cluster.link.MessageReader;
import io.jumpmq.cluster.link.MessageWriter;
import io.netty.buffer.ByteBuf;

/**
 * The wire format of a {@link NumberedPublish}. It omits the origin, which the receiver knows from the lane's
 * resumption.
 */
final class PublishCodec {
    private static final int RESENT = 1;

    /** The flag that says that a {@link RouteVersion} follows. */
    private static final int ROUTED = 2;

    /** The flag that says that the route's {@link RouteVersion#availability} follows too. */
    private static final int FENCED = 4;

    /** The flag for {@link PublishSource#BROKER_ONCE}. A node that does not know it takes the publish for a client's. */
    private static final int BROKER_ONCE = 8;

    private PublishCodec() {}

    static void write(ByteBuf out, NumberedPublish publish, MessageWriter messages) {
        Publication publication = publish.publication();
        RouteVersion route = publication.route();
        boolean isRouted = !route.equals(RouteVersion.NONE);
        boolean isFenced = route.availability() != RouteVersion.CURRENT;
        out.writeLong(publish.number())
                .writeByte((publish.resent() ? RESENT : 0)
                        | (isRouted ? ROUTED : 0)
                        | (isFenced ? FENCED : 0)
                        | (publication.source() == PublishSource.BROKER_ONCE ? BROKER_ONCE : 0));
        if (isRouted) {
            out.writeLong(route.epoch()).writeLong(route.routedAt()).writeLong(route.round());
        }
        if (isFenced) {
            out.writeLong(route.availability());
        }
        out.writeByte(publish.awaitsSafety() ? Awaited.of(publication) : Awaited.NOT);
        messages.write(out, publication.message());
    }

    /**
     * Reads a publish.
     *
     * @param answers receives the outcome, with the origin's sequence number
     */
    static NumberedPublish read(
            ByteBuf in, long origin, MessageReader messages, Loop loop, Publication.Settlement answers) {
        long number = in.readLong();
        int flags = in.readByte();
        RouteVersion route = (flags & ROUTED) == 0
                ? RouteVersion.NONE
                : new RouteVersion(
                        in.readLong(),
                        in.readLong(),
                        in.readLong(),
                        (flags & FENCED) == 0 ? RouteVersion.CURRENT : in.readLong());
        int awaited = in.readUnsignedByte();
        PublishSource source = awaited == Awaited.RETRIES_REFUSAL
                ? PublishSource.BROKER_RETRYING
                : (flags & BROKER_ONCE) != 0 ? PublishSource.BROKER_ONCE : PublishSource.CLIENT;
        Publication publication =
                new Publication(messages.read(in), number, Awaited.unconfirmed(awaited), source, 1, loop, answers);
        return new NumberedPublish(
                origin, number, (flags & RESENT) != 0, awaited != Awaited.NOT, false, publication.routedBy(route));
    }
}

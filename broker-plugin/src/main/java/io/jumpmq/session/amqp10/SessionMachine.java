package io.jumpmq.session.amqp10;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.metrics.ChannelCounters;
import io.jumpmq.session.ChannelInfo;
import io.jumpmq.session.ConsumerInfo;
import io.jumpmq.session.Countdown;
import io.jumpmq.session.Departure;
import io.jumpmq.session.LinkInfo;
import io.jumpmq.session.Returns;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.apache.qpid.proton.amqp.transport.Attach;
import org.apache.qpid.proton.amqp.transport.Disposition;
import org.apache.qpid.proton.amqp.transport.ErrorCondition;
import org.apache.qpid.proton.amqp.transport.Role;
import org.apache.qpid.proton.amqp.transport.SessionError;
import org.apache.qpid.proton.engine.Link;
import org.apache.qpid.proton.engine.Sender;
import org.apache.qpid.proton.engine.Session;
import org.jspecify.annotations.Nullable;

/** One session of a connection: its links, and what waits to be sent over them. Belongs to its connection's loop. */
final class SessionMachine {
    /** So much is given to proton before it has to write some of it: what the client's window holds up waits here. */
    private static final int MAX_OUTGOING_BYTES = 256 << 10;

    private final int number;
    private final Session session;
    private final OpenConnection connection;
    private final ChannelCounters counters;
    private final Set<LinkMachine> links = new LinkedHashSet<>();

    /** The handles that the client uses. */
    private final BitSet handles = new BitSet();

    /** Deliveries of all its links, in the order in which they came from queues: none starves another. */
    private final ArrayDeque<ConsumingLink.Waiting> waiting = new ArrayDeque<>();

    /** Links whose clients want back what credit cannot be used. */
    private final Set<ConsumingLink> draining = new LinkedHashSet<>();

    private final Returns returns = new Returns();
    private final ImplicitDeclarations declarations;
    private boolean open;

    /** The bytes of deliveries that proton held back for the client's window when the current flush began. */
    private int heldBackBytes;

    SessionMachine(int number, Session session, OpenConnection connection) {
        this.number = number;
        this.session = session;
        this.connection = connection;
        this.counters = ChannelCounters.ofChannel(
                connection.context().broker().counters().channels(loop()));
        this.declarations = new ImplicitDeclarations(connection);
        session.setContext(this);
    }

    static SessionMachine of(Session session) {
        return (SessionMachine) session.getContext();
    }

    /** Its user may have it. */
    void begin() {
        open = true;
        connection.context().broker().counters().channels(loop()).channelOpened();
    }

    int number() {
        return number;
    }

    OpenConnection connection() {
        return connection;
    }

    Loop loop() {
        return connection.context().loop();
    }

    ChannelCounters counters() {
        return counters;
    }

    ImplicitDeclarations declarations() {
        return declarations;
    }

    boolean isOpen() {
        return open && connection.isOpen();
    }

    // Mistakes, on the smallest scope.

    /** Does something for the whole session: a mistake met there ends it. */
    void guard(Runnable action) {
        try {
            action.run();
        } catch (AmqpException e) {
            fail(e);
        }
    }

    /** Does something for one link: a mistake met there ends that alone, but a missing permission ends the session. */
    void guard(LinkMachine link, Runnable action) {
        try {
            action.run();
        } catch (AmqpException e) {
            fail(link, e);
        }
    }

    /** A receiver of what other loops say to a link. */
    <M> Receiver<M> guarded(LinkMachine link, Receiver<M> receiver) {
        return connection.guarded(message -> guard(link, () -> receiver.receive(message)));
    }

    void fail(AmqpException failure) {
        connection.context().listener().channelFailed(number, failure.replyText());
        session.setCondition(Conditions.of(failure));
        session.close();
        closeAlone(Departure.after(connection.context(), failure), () -> {});
        connection.flushLater();
    }

    private void fail(LinkMachine link, AmqpException failure) {
        connection.onFailed(failure);
        if (!links.contains(link)) {
            log(link.link(), failure.getMessage());
        } else if (endsSession(failure)) {
            fail(failure);
        } else {
            end(link, Conditions.of(failure), Departure.after(connection.context(), failure));
        }
    }

    /** A missing permission does, as in RabbitMQ, whose clients expect it. */
    private static boolean endsSession(AmqpException failure) {
        return failure.reply() == ReplyCode.ACCESS_REFUSED;
    }

    private void log(Link link, @Nullable String failure) {
        connection.context().listener().channelFailed(number, "link '" + link.getName() + "': " + failure);
    }

    /** Ends the session if the user may no longer have one of its links. */
    void recheckPermissions() {
        guard(() -> links.forEach(LinkMachine::requirePermitted));
    }

    /** Ends one link, and tells its client why. */
    void end(LinkMachine link, ErrorCondition why) {
        end(link, why, Departure.interrupted(connection.context()));
    }

    private void end(LinkMachine link, ErrorCondition why, Departure departure) {
        if (links.remove(link)) {
            link.includeIn(departure);
            link.close(departure, () -> {});
            refuse(link.link(), why);
        }
    }

    /** Ends a link, or lets it not begin: then it is told so by an attach that leads nowhere. */
    private void refuse(Link link, ErrorCondition why) {
        log(link, why.getDescription());
        links.add(new RefusedLink(this, link));
        link.setCondition(why);
        link.open();
        link.close();
        connection.flushLater();
    }

    // Links come and go.

    /** Whether proton may be shown this: it does not look itself. */
    void requireMayAttach(Attach attach) {
        long handle = attach.getHandle().longValue();
        if (handle >= OpenConnection.MAX_LINKS) {
            throw new AmqpException(
                    ReplyCode.FRAME_ERROR,
                    "handle " + handle + " exceeds handle-max " + (OpenConnection.MAX_LINKS - 1));
        } else if (handles.get((int) handle)) {
            throw new ConditionException(SessionError.HANDLE_IN_USE, "handle " + handle + " is in use");
        }
        boolean sends = attach.getRole() == Role.RECEIVER;
        for (LinkMachine link : links) {
            if (link.link().getName().equals(attach.getName())
                    && link.link() instanceof Sender == sends
                    && !(link instanceof RefusedLink refused && refused.freeName())) {
                throw new AmqpException(ReplyCode.NOT_ALLOWED, "link name '" + attach.getName() + "' is in use");
            }
        }
        handles.set((int) handle);
    }

    void requireAttached(long handle) {
        if (handle >= OpenConnection.MAX_LINKS || !handles.get((int) handle)) {
            throw new ConditionException(SessionError.UNATTACHED_HANDLE, "no link is attached to handle " + handle);
        }
    }

    void freeHandle(long handle) {
        requireAttached(handle);
        handles.clear((int) handle);
    }

    void onAttach(Link link) {
        if (!isOpen()) {
            return; // It has ended over the same frame.
        }
        orRefuse(
                link,
                () -> declarations.before(
                        link,
                        failure -> refuseToAttach(link, failure),
                        subscription -> orRefuse(link, () -> attach(link, subscription))));
    }

    private void attach(Link link, @Nullable String subscription) {
        if (isOpen()) {
            LinkMachine machine = Links.attach(this, link, subscription);
            link.setContext(machine);
            links.add(machine);
        }
    }

    private void orRefuse(Link link, Runnable attaching) {
        try {
            attaching.run();
        } catch (AmqpException e) {
            refuseToAttach(link, e);
        }
    }

    private void refuseToAttach(Link link, AmqpException e) {
        if (!isOpen()) {
            return;
        }
        if (endsSession(e)) {
            fail(e);
        } else {
            link.setSource(null);
            link.setTarget(null);
            refuse(link, Conditions.of(e));
        }
    }

    /** A client has left a link; that is answered when what it held is back. */
    void detached(LinkMachine machine, boolean closed) {
        links.remove(machine);
        Departure departure = connection.departure(machine.link().getRemoteCondition());
        machine.includeIn(departure);
        machine.close(departure, connection.awaited(() -> {
            if (closed) {
                machine.link().close();
            } else {
                machine.link().detach();
            }
            machine.link().free();
        }));
    }

    void remove(RefusedLink link) {
        links.remove(link);
        link.link().free();
    }

    /** All links that are of a kind. */
    <L extends LinkMachine> List<L> links(Class<L> type) {
        return links.stream().filter(type::isInstance).map(type::cast).toList();
    }

    void onTick(long nowMillis) {
        List.copyOf(links).forEach(link -> guard(link, () -> link.onTick(nowMillis)));
    }

    /**
     * How many transfers the client may send while its connection's gate is closed. A message that has begun is
     * completed, frame by frame, because half of it would keep a memory alarm up. A session that only manages is not limited.
     */
    int windowDuringAlarm() {
        List<PublishingLink> publishing = links(PublishingLink.class);
        if (publishing.isEmpty() && !links(RequestLink.class).isEmpty()) {
            return SessionFlow.UNLIMITED;
        }
        return publishing.stream().anyMatch(PublishingLink::isReceiving) ? 1 : 0;
    }

    // Deliveries.

    void await(ConsumingLink.Waiting delivery) {
        waiting.add(delivery);
        connection.flushLater();
    }

    /**
     * Gives proton what it may write now, and nothing beyond the client's window: proton ends no link before it has written
     * all that it was given for it. Returns whether there may be more when it has.
     */
    boolean writeWaiting() {
        boolean wrote = false;
        heldBackBytes = holdsBackDelivery() ? session.getOutgoingBytes() : 0;
        long window = waiting.isEmpty() ? 0 : connection.window(this);
        while (window > 0
                && !waiting.isEmpty()
                && session.getOutgoingBytes() < MAX_OUTGOING_BYTES
                && connection.machine().mayDeliver(waiting.element().footprint())) {
            ConsumingLink.Waiting next = waiting.element();
            try {
                next.write();
                waiting.remove();
                window -= connection.transfers(next.footprint());
            } catch (AmqpException e) {
                fail(next.link(), e); // This returns the delivery to its queue.
            }
            wrote = true;
        }
        return wrote && !waiting.isEmpty();
    }

    private boolean holdsBackDelivery() {
        return session.getOutgoingBytes() > 0
                && links(ConsumingLink.class).stream()
                        .anyMatch(link -> link.link().getQueued() > 0);
    }

    void drain(ConsumingLink link) {
        draining.add(link);
    }

    /** Proton has written what it may. Returns whether there is more since then. */
    boolean onFlushed() {
        if (heldBackBytes > session.getOutgoingBytes()) {
            connection.machine().continuedDelivery(heldBackBytes - session.getOutgoingBytes());
        }
        return draining.removeIf(ConsumingLink::drained);
    }

    /** Takes out all that waits for one link. */
    List<ConsumingLink.Waiting> takeWaiting(ConsumingLink link) {
        List<ConsumingLink.Waiting> its = new ArrayList<>();
        waiting.removeIf(next -> next.link() == link && its.add(next));
        return its;
    }

    /** Settles a delivery with others that are settled in this turn. */
    void settle(
            QueueRecord record,
            QueuePort queue,
            io.jumpmq.broker.queue.port.Delivery delivery,
            Settlement how,
            long parkedBefore) {
        if (how == Settlement.ACK) {
            counters.acknowledged(record.settings().quorum());
        }
        if (!connection.ackBarrier().defers(record, queue, how, delivery, parkedBefore)) {
            returns.settle(loop(), queue, how, delivery);
        }
    }

    /** A disposition that proton was not shown: see {@link SentDeliveries}. */
    void onDisposition(SentDeliveries.Top delivery, Disposition disposition) {
        for (ConsumingLink link : links(ConsumingLink.class)) {
            if (link.link().getName().equals(delivery.linkName())) {
                guard(link, () -> link.onDisposition(delivery.tag(), disposition));
            }
        }
    }

    /** A client has said all that it says in one frame. */
    void settled() {
        returns.send(loop());
    }

    // The end.

    /** The client ends it, or has heard that it has ended. */
    void onEnd() {
        closeAlone(connection.departure(session.getRemoteCondition()), connection.awaited(() -> {
            session.close();
            session.free();
            connection.remove(this);
        }));
    }

    /** See {@link Departure#include}. */
    void includeIn(Departure departure) {
        links.forEach(link -> link.includeIn(departure));
    }

    private void closeAlone(Departure departure, Runnable then) {
        includeIn(departure);
        close(departure, then);
    }

    /** Links leave, and what was not settled returns to its queue; then it goes on. */
    void close(Departure departure, Runnable then) {
        if (!open) {
            then.run();
            return;
        }
        open = false;
        connection.ended();
        connection.context().broker().counters().channels(loop()).channelClosed();
        List<LinkMachine> left = List.copyOf(links);
        links.clear();
        Countdown closed = new Countdown(left.size(), then);
        left.forEach(link -> link.close(departure, closed));
    }

    private List<LinkInfo> linkInfos() {
        return links.stream()
                .filter(link -> !(link instanceof RefusedLink))
                .map(LinkMachine::describeLink)
                .toList();
    }

    /** For operators. */
    ChannelInfo describe() {
        List<ConsumerInfo> consumers = links.stream()
                .map(LinkMachine::describe)
                .filter(Objects::nonNull)
                .toList();
        int unconfirmed = links(PublishingLink.class).stream()
                .mapToInt(PublishingLink::unconfirmed)
                .sum();
        int unsettled = links(ConsumingLink.class).stream()
                .mapToInt(ConsumingLink::unsettled)
                .sum();
        return new ChannelInfo(
                number, true, false, 0, 0, unsettled, unconfirmed, 0, 0, counters, consumers, linkInfos());
    }
}

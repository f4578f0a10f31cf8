package io.jumpmq.session.amqp10;

import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.heap.ObjectKind;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.port.UnackedDeliveries;
import io.jumpmq.metrics.ChannelCounters;
import io.jumpmq.session.ChannelInfo;
import io.jumpmq.session.ChannelLine;
import io.jumpmq.session.ConsumerInfo;
import io.jumpmq.session.Countdown;
import io.jumpmq.session.Departure;
import io.jumpmq.session.HeldDeliveries;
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

/**
 * One session of a connection: its links, and the deliveries that wait to be sent over them. Belongs to its
 * connection's loop.
 */
final class SessionMachine {
    /** The most delivery bytes that Proton may hold unwritten. Further deliveries wait in this class. */
    private static final int MAX_OUTGOING_BYTES = 256 << 10;

    private final int number;
    private final Session session;
    private final OpenConnection connection;
    private final ChannelCounters counters;
    private final Set<LinkMachine> links = new LinkedHashSet<>();

    /** The link handles that the client has in use. */
    private final BitSet handles = new BitSet();

    /**
     * The unwritten deliveries of all links, in the order in which they arrived from the queues, so that no link
     * starves another.
     */
    private final ArrayDeque<ConsumingLink.Waiting> waiting = new ArrayDeque<>();

    /** Links whose clients have requested a drain. */
    private final Set<ConsumingLink> draining = new LinkedHashSet<>();

    /** The unsettled deliveries of all links, in the order in which they were written. */
    private final UnackedDeliveries<Unsettled> unsettled = new UnackedDeliveries<>();

    private final ChannelLine<Unsettled> line = new ChannelLine<>(
            unsettled,
            () -> links(ConsumingLink.class),
            (tag, one) -> one.consumer().isExtended(one));

    private final Returns returns = new Returns();
    private final ImplicitDeclarations declarations;
    private boolean open;

    /**
     * The bytes of deliveries that Proton could not write, because the client's session window was closed, when the
     * current flush began.
     */
    private int heldBackBytes;

    SessionMachine(int number, Session session, OpenConnection connection) {
        this.number = number;
        this.session = session;
        this.connection = connection;
        this.counters =
                ChannelCounters.within(connection.context().broker().counters().channels(loop(), connection.vhost()));
        this.declarations = new ImplicitDeclarations(connection);
        session.setContext(this);
    }

    static SessionMachine of(Session session) {
        return (SessionMachine) session.getContext();
    }

    /** Marks the session as open, after it has passed the user's channel limit. */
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

    UnackedDeliveries<Unsettled> unsettled() {
        return unsettled;
    }

    ChannelLine<Unsettled> line() {
        return line;
    }

    boolean isOpen() {
        return open && connection.isOpen();
    }

    // Error handling: an error closes only the link or session that caused it.

    /** Runs an action, and ends the session if it fails with a protocol error. */
    void guard(Runnable action) {
        try {
            action.run();
        } catch (AmqpException e) {
            fail(e);
        }
    }

    /**
     * Runs an action for one link. A protocol error closes only that link, except that a missing permission ends the
     * session.
     */
    void guard(LinkMachine link, Runnable action) {
        try {
            action.run();
        } catch (AmqpException e) {
            fail(link, e);
        }
    }

    /**
     * Wraps a link's callback for replies from other loops. An error in the callback is handled as in {@link
     * #guard(LinkMachine, Runnable)}.
     */
    <M> Receiver<M> guarded(LinkMachine link, Receiver<M> receiver) {
        return connection.guarded(message -> guard(link, () -> receiver.receive(message)));
    }

    void fail(AmqpException failure) {
        connection.context().listener().channelFailed(number, failure.replyText());
        session.setCondition(Conditions.of(failure));
        session.close();
        close(Departure.after(connection.context(), failure), () -> {});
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

    /**
     * Whether an error ends the whole session and not just a link. A missing permission does, as RabbitMQ's clients
     * expect.
     */
    private static boolean endsSession(AmqpException failure) {
        return failure.reply() == ReplyCode.ACCESS_REFUSED;
    }

    private void log(Link link, @Nullable String failure) {
        connection.context().listener().channelFailed(number, "link '" + link.getName() + "': " + failure);
    }

    /** Ends the session if the user has lost a permission that one of its links needs. */
    void recheckPermissions() {
        guard(() -> links.forEach(LinkMachine::requirePermitted));
    }

    /** Closes one link with this error. */
    void end(LinkMachine link, ErrorCondition why) {
        end(link, why, Departure.interrupted(connection.context()));
    }

    private void end(LinkMachine link, ErrorCondition why, Departure departure) {
        if (removeLink(link)) {
            link.close(departure, () -> {});
            refuse(link.link(), why);
        }
    }

    /** Sends a detach with an error. If the link was not attached yet, an attach without a terminus is sent first. */
    private void refuse(Link link, ErrorCondition why) {
        log(link, why.getDescription());
        addLink(new RefusedLink(this, link));
        link.setCondition(why);
        link.open();
        link.close();
        connection.flushLater();
    }

    // Attaching and detaching.

    /** Validates an attach frame's handle and link name, which Proton does not check. */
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
            return; // An error in this attach frame has already ended the session.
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
            connection.objects().requireRoom(ObjectKind.LINK, ReplyCode.PRECONDITION_FAILED);
            LinkMachine machine = Links.attach(this, link, subscription);
            link.setContext(machine);
            addLink(machine);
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

    /** Handles the client's detach, and answers it once the link's deliveries are back in the queue. */
    void detached(LinkMachine machine, boolean closed) {
        removeLink(machine);
        machine.close(Departure.ofClient(connection.context()), connection.awaited(() -> {
            if (closed) {
                machine.link().close();
            } else {
                machine.link().detach();
            }
            machine.link().free();
        }));
    }

    void remove(RefusedLink link) {
        removeLink(link);
        link.link().free();
    }

    private void addLink(LinkMachine link) {
        links.add(link);
        connection.objects().add(ObjectKind.LINK, 1);
    }

    private boolean removeLink(LinkMachine link) {
        boolean wasAttached = links.remove(link);
        if (wasAttached) {
            connection.objects().add(ObjectKind.LINK, -1);
        }
        return wasAttached;
    }

    /** The session's links of this type. */
    <L extends LinkMachine> List<L> links(Class<L> type) {
        return links.stream().filter(type::isInstance).map(type::cast).toList();
    }

    void onTick(long nowMillis) {
        List.copyOf(links).forEach(link -> guard(link, () -> link.onTick(nowMillis)));
        line.reportIfDue(nowMillis);
    }

    /**
     * How many transfers the client may send while an alarm blocks its publishes. A message that has begun may be
     * completed, frame by frame, because a partial message would prolong a memory alarm. A session with management
     * links and no publishing links is not limited.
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
     * Passes waiting deliveries to Proton, but none beyond the client's window, because Proton does not detach a link
     * until it has written all of the link's deliveries. Returns whether more may be passed after a flush.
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
                fail(next.link(), e); // Closing the link also requeues the delivery.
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

    void drainCredit(ConsumingLink link) {
        draining.add(link);
    }

    /** Called after Proton has flushed. Returns whether a drain has completed, which needs another flush. */
    boolean onFlushed() {
        if (heldBackBytes > session.getOutgoingBytes()) {
            connection.machine().continuedDelivery(heldBackBytes - session.getOutgoingBytes());
        }
        return draining.removeIf(ConsumingLink::drained);
    }

    /** Removes and returns the waiting deliveries of one link. */
    List<ConsumingLink.Waiting> takeWaiting(ConsumingLink link) {
        List<ConsumingLink.Waiting> its = new ArrayList<>();
        waiting.removeIf(next -> next.link() == link && its.add(next));
        return its;
    }

    /** Settles a delivery. Anything but an acknowledgement is batched until {@link #settled}. */
    void settle(
            QueueRecord record,
            QueuePort queue,
            io.jumpmq.broker.queue.port.Delivery delivery,
            Settlement how,
            HeldDeliveries.Hold hold,
            long parkedBefore) {
        if (how == Settlement.ACK) {
            counters.acknowledged(record.settings().quorum());
        }
        connection.ackBarrier().settle(record, queue, how, delivery, hold, returns, parkedBefore);
    }

    /** Handles a disposition that bypassed Proton; see {@link SentDeliveries}. */
    void onDisposition(SentDeliveries.Top delivery, Disposition disposition) {
        for (ConsumingLink link : links(ConsumingLink.class)) {
            if (link.link().getName().equals(delivery.linkName())) {
                guard(link, () -> link.onDisposition(delivery.tag(), disposition));
            }
        }
    }

    /** Sends the batched settlements to their queues. Called after each frame. */
    void settled() {
        returns.send(loop());
        line.reportIfDue(loop().nowMillis());
    }

    // Closing.

    /** Handles the client's end frame, which either ends the session or answers the broker's end. */
    void onEnd() {
        close(Departure.ofClient(connection.context()), connection.awaited(() -> {
            session.close();
            session.free();
            connection.remove(this);
        }));
    }

    /** Closes the links, returns unsettled deliveries to their queues, and then runs {@code then}. */
    void close(Departure departure, Runnable then) {
        if (!open) {
            then.run();
            return;
        }
        open = false;
        connection.ended();
        connection.context().broker().counters().channels(loop()).channelClosed();
        line.onClose(loop().nowMillis());
        List<LinkMachine> left = List.copyOf(links);
        links.clear();
        connection.objects().add(ObjectKind.LINK, -left.size());
        Countdown closed = new Countdown(left.size(), then);
        left.forEach(link -> link.close(departure, closed));
    }

    private List<LinkInfo> linkInfos() {
        return links.stream()
                .filter(link -> !(link instanceof RefusedLink))
                .map(LinkMachine::describeLink)
                .toList();
    }

    /** Returns a snapshot for the management API. */
    ChannelInfo describe() {
        List<ConsumerInfo> consumers = links.stream()
                .map(LinkMachine::describe)
                .filter(Objects::nonNull)
                .toList();
        int unconfirmed = links(PublishingLink.class).stream()
                .mapToInt(PublishingLink::unconfirmed)
                .sum();
        return new ChannelInfo(
                number, true, false, 0, 0, unsettled.size(), unconfirmed, 0, 0, counters, consumers, linkInfos());
    }
}

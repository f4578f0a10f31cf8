package io.jumpmq.broker;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.flow.CreditSource;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.metrics.ChannelCounters;
import io.jumpmq.metrics.DropCounters;
import io.jumpmq.metrics.DropReason;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The addresses of channels that wait for direct replies. An address looks like a queue name, but leads straight to one
 * channel. It ends with the id of that channel's node, so that every node can forward replies to it.
 *
 * @see <a href="https://www.rabbitmq.com/docs/direct-reply-to">RabbitMQ's direct reply-to</a>
 */
public final class ReplyAddresses implements CreditSource {
    /**
     * The name that a client consumes from and sets as reply-to. The broker replaces it with the channel's own address.
     */
    public static final String PSEUDO_QUEUE = "amq.rabbitmq.reply-to";

    private static final String PREFIX = PSEUDO_QUEUE + ".";

    /** Reaches the channels of other nodes. */
    interface Elsewhere {
        boolean isMember(NodeId node);

        /** Sends a reply to another node, if that node is reachable. Call it on {@code from}. */
        void deliver(Loop from, NodeId node, Message message);

        /**
         * Asks another node whether an address is open. The answer is false if that node is unreachable. Call it on
         * {@code from}.
         */
        void ask(Loop from, NodeId node, String address, Receiver<Boolean> answer);
    }

    private record Requester(Loop loop, Receiver<Message> replies) {}

    private final Map<String, Requester> requesters = new ConcurrentHashMap<>();
    private final NodeId self;
    private final List<Loop> loops;
    private final Elsewhere elsewhere;
    private final DropCounters drops;

    ReplyAddresses(NodeId self, List<Loop> loops, Elsewhere elsewhere, DropCounters drops) {
        this.drops = drops;
        this.self = self;
        this.loops = loops;
        this.elsewhere = elsewhere;
    }

    /**
     * Opens an address, from any loop.
     *
     * @param token a unique token that cannot be guessed
     */
    public String open(String token, Loop loop, Receiver<Message> replies) {
        String address = PREFIX + token + "." + self;
        requesters.put(address, new Requester(loop, replies));
        return address;
    }

    /** Closes an address, from any loop. Replies in flight are lost. */
    public void close(String address) {
        requesters.remove(address);
    }

    /**
     * Whether an address is open on this node, or belongs to another node, where it may be open. That node is not
     * asked. Any loop may call it.
     */
    public boolean isOpen(String address) {
        return requesters.containsKey(address) || memberOf(address) != null;
    }

    /** Finds out whether an address is open, on whichever node it is. The call and the answer run on {@code from}. */
    public void ask(Loop from, String address, Receiver<Boolean> answer) {
        NodeId node = memberOf(address);
        if (node == null) {
            from.send(from, answer, requesters.containsKey(address));
        } else {
            elsewhere.ask(from, node, address, answer);
        }
    }

    /** Returns the other node that owns an address, or null. */
    private @Nullable NodeId memberOf(String address) {
        if (!address.startsWith(PREFIX)) {
            return null;
        }
        try {
            NodeId node = new NodeId(UUID.fromString(address.substring(address.lastIndexOf('.') + 1)));
            return !node.equals(self) && elsewhere.isMember(node) ? node : null;
        } catch (IllegalArgumentException e) {
            return null; // The client sent an address that no broker generated.
        }
    }

    /** Whether this names the pseudo queue or could be an address. */
    public static boolean isReplyName(String name) {
        return name.equals(PSEUDO_QUEUE) || name.startsWith(PREFIX);
    }

    /**
     * Sends a message of the default exchange to the reply address in its routing key, if that address is open on any
     * node.
     */
    public void deliver(Loop from, Message message) {
        if (!deliverHere(from, message)) {
            NodeId node = memberOf(message.routingKeyText());
            if (node != null) {
                elsewhere.deliver(from, node, message);
            } else {
                drops.count(DropReason.REPLY_UNDELIVERABLE, PSEUDO_QUEUE, 1);
            }
        }
    }

    /**
     * As {@link #deliver(Loop, Message)}, and reports on {@code from} whether a requester was waiting. For a local
     * address it reports at once. A remote node is asked before the reply is sent, because the requester may disconnect
     * as soon as it has the reply.
     */
    public void deliver(Loop from, Message message, Receiver<Boolean> reached) {
        NodeId node = memberOf(message.routingKeyText());
        if (node == null) {
            reached.receive(deliverHere(from, message));
        } else {
            elsewhere.ask(from, node, message.routingKeyText(), reached);
            elsewhere.deliver(from, node, message);
        }
    }

    /**
     * Implements flow control for publishers of direct replies: grants credit once every loop has processed the replies
     * that {@code from} has sent to it.
     */
    @Override
    public void requestCredit(Loop from, Runnable grant) {
        int[] left = {loops.size()};
        Runnable all = () -> {
            if (--left[0] == 0) {
                grant.run();
            }
        };
        loops.forEach(loop -> from.send(loop, done -> loop.send(from, Runnable::run, done), all));
    }

    /** Whether a message that is routed to no queue is a direct reply. */
    public static boolean isReply(ExchangeRecord exchange, Message message) {
        return exchange.name().equals(VirtualHost.DEFAULT_EXCHANGE) && isReplyName(message.routingKeyText());
    }

    /** Counts a direct reply: as routed if it reached its requester, else as unroutable. */
    public static void count(ChannelCounters counters, ExchangeRecord exchange, boolean reached, boolean mandatory) {
        exchange.counters().routed(reached ? 1 : 0);
        if (reached) {
            counters.routed();
        } else {
            counters.unroutable(mandatory);
        }
    }

    /** As {@link #deliver(Loop, Message)}, on this node only. Returns whether a channel was waiting at the address. */
    public boolean deliverHere(Loop from, Message message) {
        Requester requester = requesters.get(message.routingKeyText());
        if (requester != null) {
            from.send(requester.loop, requester.replies, message);
        }
        return requester != null;
    }
}

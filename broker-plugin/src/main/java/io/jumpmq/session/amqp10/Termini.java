package io.jumpmq.session.amqp10;

import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import org.apache.qpid.proton.amqp.DescribedType;
import org.apache.qpid.proton.amqp.Symbol;
import org.apache.qpid.proton.amqp.UnsignedLong;
import org.apache.qpid.proton.amqp.messaging.DeleteOnClose;
import org.apache.qpid.proton.amqp.messaging.Source;
import org.apache.qpid.proton.amqp.messaging.Target;
import org.apache.qpid.proton.amqp.messaging.Terminus;
import org.apache.qpid.proton.amqp.messaging.TerminusDurability;
import org.apache.qpid.proton.amqp.messaging.TerminusExpiryPolicy;
import org.apache.qpid.proton.engine.Link;
import org.jspecify.annotations.Nullable;

/**
 * Validates and builds the broker's terminus of a link (part 3, section 3.5). The reply to an attach states what the
 * broker actually does, and is never copied from the request. Few clients check that reply, so an unsupported feature
 * is refused if ignoring it could lose the client's messages.
 */
final class Termini {
    // Capabilities.
    static final Symbol QUEUE = Symbol.valueOf("queue");
    static final Symbol TOPIC = Symbol.valueOf("topic");
    static final Symbol TEMPORARY_QUEUE = Symbol.valueOf("temporary-queue");
    static final Symbol VOLATILE_QUEUE = Symbol.valueOf("rabbitmq:volatile-queue");
    private static final Symbol SHARED = Symbol.valueOf("shared");

    private static final Symbol MOVE = Symbol.valueOf("move");
    private static final Symbol COPY = Symbol.valueOf("copy");
    private static final Symbol LIFETIME_POLICY = Symbol.valueOf("lifetime-policy");
    private static final Symbol PAIRED = Symbol.valueOf("paired");

    /** The descriptors of the filters that select messages: those of JMS, and of AMQP Filter Expressions. */
    private static final Set<Object> MESSAGE_FILTERS = Set.of(
            Symbol.valueOf("apache.org:no-local-filter:list"),
            UnsignedLong.valueOf(0x0000_468c_0000_0003L),
            Symbol.valueOf("apache.org:selector-filter:string"),
            UnsignedLong.valueOf(0x0000_468c_0000_0004L),
            Symbol.valueOf("amqp:sql-filter"),
            UnsignedLong.valueOf(0x120),
            Symbol.valueOf("amqp:properties-filter"),
            UnsignedLong.valueOf(0x173),
            Symbol.valueOf("amqp:application-properties-filter"),
            UnsignedLong.valueOf(0x174));

    private Termini() {}

    /**
     * Checks that the broker supports a source. Called before any queue is declared for it.
     *
     * @throws AmqpException NOT_IMPLEMENTED for queue browsing, a message filter, or a durable or shared subscription
     *     to an exchange
     */
    static void requireSupported(Source asked) {
        boolean subscribes = isSubscription(asked);
        boolean copies = asked.getDistributionMode() != null && !MOVE.equals(asked.getDistributionMode());
        boolean outlivesLink =
                asked.getDurable() != TerminusDurability.NONE || asked.getExpiryPolicy() == TerminusExpiryPolicy.NEVER;
        if ((subscribes || copies) && (outlivesLink || has(asked, SHARED))) {
            throw unsupported("durable and shared subscriptions to '" + asked.getAddress()
                    + "' are not supported: a subscription belongs to one link and ends with it."
                    + " Bind a durable queue to an exchange and consume from /queues/QUEUE");
        } else if (copies && !subscribes) {
            throw unsupported("distribution-mode '" + asked.getDistributionMode()
                    + "' (browsing) is not supported: a link removes the messages that it receives."
                    + " To inspect a queue, get and requeue its messages in the management UI or HTTP API");
        }
        Map<?, ?> filters = asked.getFilter();
        if (filters != null && filters.values().stream().anyMatch(Termini::selectsMessages)) {
            throw unsupported(
                    "message selectors, filters and no-local are not supported: the link would consume every message."
                            + " Route the wanted messages to a queue of their own, for example with a headers exchange");
        }
    }

    /** Whether the source names an exchange, so that each link gets its own copy of the messages. */
    static boolean isSubscription(Source source) {
        return Address.boundBy(source.getAddress()) != null;
    }

    private static boolean selectsMessages(@Nullable Object filter) {
        return filter instanceof DescribedType described
                && described.getDescriptor() != null
                && MESSAGE_FILTERS.contains(described.getDescriptor())
                && !"".equals(described.getDescribed()); // An empty selector selects everything.
    }

    private static AmqpException unsupported(String text) {
        return new AmqpException(ReplyCode.NOT_IMPLEMENTED, text);
    }

    static boolean has(Terminus terminus, Symbol capability) {
        return terminus.getCapabilities() != null
                && Arrays.asList(terminus.getCapabilities()).contains(capability);
    }

    /**
     * The source that the broker provides. It has no filter, and its distribution mode is move unless it is a
     * subscription.
     *
     * @param capabilities the node's capabilities; the reply lists those that the client asked for
     */
    static Source source(Source asked, Symbol... capabilities) {
        Source source = answer(asked, new Source(), capabilities);
        source.setDistributionMode(isSubscription(asked) ? COPY : MOVE);
        return source;
    }

    /** The target that the broker provides; see {@link #source}. */
    static Target target(Target asked, Symbol... capabilities) {
        return answer(asked, new Target(), capabilities);
    }

    /**
     * Fills in the fields that sources and targets share. It announces that the terminus expires when the link
     * detaches, and that a dynamic node is then deleted.
     */
    private static <T extends Terminus> T answer(T asked, T answer, Symbol[] capabilities) {
        answer.setAddress(asked.getAddress());
        answer.setExpiryPolicy(TerminusExpiryPolicy.LINK_DETACH);
        if (asked.getDynamic()) {
            answer.setDynamic(true);
            answer.setDynamicNodeProperties(Map.of(LIFETIME_POLICY, DeleteOnClose.getInstance()));
        }
        Symbol[] agreed = Arrays.stream(capabilities)
                .filter(capability -> has(asked, capability))
                .toArray(Symbol[]::new);
        if (agreed.length > 0) {
            answer.setCapabilities(agreed);
        }
        return answer;
    }

    /**
     * Confirms the {@code paired} property of a management link. The management node supports no other link property.
     */
    static void confirmPairing(Link link) {
        Map<Symbol, Object> asked = link.getRemoteProperties();
        if (asked != null && Boolean.TRUE.equals(asked.get(PAIRED))) {
            link.setProperties(Map.of(PAIRED, true));
        }
    }
}

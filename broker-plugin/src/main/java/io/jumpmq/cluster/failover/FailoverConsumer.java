package io.jumpmq.cluster.failover;

import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.queue.port.Activity;
import io.jumpmq.broker.queue.port.ChannelProgress;
import io.jumpmq.broker.queue.port.ConsumeOutcome;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Resumption;
import io.jumpmq.broker.queue.port.Subscriber;
import io.jumpmq.broker.queue.port.Subscription;
import io.jumpmq.broker.queue.settings.MemberOptions;
import io.jumpmq.metrics.DropReason;
import java.util.Objects;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * A consumer that stays subscribed while its queue's leader changes. It tracks the consumer's delivery credit and the
 * bytes in flight to the client, so that a new leader is given only the credit that earlier leaders have not used.
 */
final class FailoverConsumer {

    final long number;
    private final OriginQueue owner;
    private final Subscription terms;

    private final Subscriber subscriber;
    private final long subscribedMillis;

    /** Its subscription at the current or last leader. */
    private volatile @Nullable Binding binding;

    private boolean isAccepted;
    private boolean isLeaving;
    private long servedEpoch = -1;

    /** What the session knows of its role. Each leader tells that anew. */
    private @Nullable Activity activity;

    private int prefetch;

    /**
     * Whether the client's session last asked that deliveries be limited by credit, as well as by the prefetch count.
     */
    private boolean needsCredit;

    /** Whether the leader last confirmed that it limits deliveries by credit. */
    private boolean usesCredit;

    /** The credit that the session has given, and that is neither used nor returned. */
    private int credit;

    private boolean drains;
    private boolean hasAskedForCredit;

    FailoverConsumer(OriginQueue owner, long number, Subscription terms, Subscriber subscriber) {
        this.owner = owner;
        this.number = number;
        this.terms = terms;

        this.subscriber = subscriber;
        this.subscribedMillis = owner.loop.wallMillis();
        this.prefetch = terms.prefetch();
        this.needsCredit = terms.needsCredit();
        this.usesCredit = terms.needsCredit();
    }

    /**
     * A token that identifies this consumer to every leader of an elastic queue, so that it keeps its buckets across a
     * failover even if it has no {@code x-member-id}. It is never 0.
     */
    private long token() {
        return new SplittableRandom(owner.origin.origin.id() + number).nextLong() | 1;
    }

    /** The id by which the leader of an elastic queue knows its member. */
    String member() {
        String id = terms.member().id();
        return id != null ? id : MemberOptions.ANONYMOUS_PREFIX + "member-" + Long.toHexString(token());
    }

    boolean isAutoAck() {
        return terms.noAck();
    }

    boolean isAccepted() {
        return isAccepted;
    }

    /**
     * Whether this consumer is active, as opposed to waiting on standby behind another consumer. Any thread may call
     * it.
     */
    boolean isServed() {
        Binding bound = binding;
        return bound != null && bound.leader.port.serves(bound.number);
    }

    /** The number by which a leader knows this consumer; 0 if that leader does not know it. */
    long numberAt(Attachment leader) {
        Binding bound = binding;
        return bound != null && bound.leader == leader ? bound.number : 0;
    }

    // Calls from the session.

    void credit(int count, boolean drain) {
        credit += count;
        drains = drain;
        hasAskedForCredit = false;
        Binding bound = serving();
        if (bound != null) {
            bound.leader.port.credit(owner.loop, bound.number, count, drain);
        }
    }

    void requireCredit(boolean required) {
        needsCredit = required;
        hasAskedForCredit &= required;
        Binding bound = serving();
        if (bound != null) {
            bound.leader.port.requireCredit(owner.loop, bound.number, required);
        }
    }

    void setPrefetch(int newPrefetch) {
        prefetch = newPrefetch;
        Binding bound = serving();
        if (bound != null) {
            bound.updatePrefetch();
        }
    }

    /**
     * Tells the leader that delivered bytes have been written to the client's socket, so that it may send more. Bytes
     * that an earlier leader delivered are not reported.
     */
    void written(int bytes) {
        Binding bound = serving();
        if (bound != null && bound.windowBytes > 0) {
            int returned = Math.min(bytes, bound.windowBytes);
            bound.windowBytes -= returned;
            bound.leader.port.written(owner.loop, bound.number, returned);
        }
    }

    void reportProgress(ChannelProgress progress) {
        Binding bound = serving();
        if (bound != null) {
            bound.leader.port.reportProgress(owner.loop, bound.number, progress);
        }
    }

    void leave() {
        isLeaving = true;
    }

    private @Nullable Binding serving() {
        Binding bound = binding;
        return bound != null && bound.isStarted && bound.leader.servesConsumers() ? bound : null;
    }

    // Calls to a leader.

    /** Subscribes if this leader does not know the consumer, and passes on the credit that waited. */
    void start(Attachment leader) {
        Binding bound = binding;
        if (isLeaving) {
            return;
        } else if (bound == null || bound.leader != leader) {
            bound = new Binding(leader);
            bound.number = leader.port.subscribe(owner.loop, terms(usesCredit), bound);
            binding = bound;
        } else if (bound.isStarted) {
            return;
        }
        bound.isStarted = true;
        bound.updatePrefetch();
        if (usesCredit != needsCredit) {
            leader.port.requireCredit(owner.loop, bound.number, needsCredit);
        }
        if (credit > 0) {
            leader.port.credit(owner.loop, bound.number, credit, drains);
        }
    }

    /**
     * Describes this consumer for a resumption. A consumer that is being cancelled is registered as needing credit, and
     * gets none, so that it receives no more deliveries.
     *
     * @param isSuspendedThere whether its last subscription was at this leader, which has kept it suspended since the
     *     lane broke
     */
    Resumption.Consumer resume(Attachment leader, boolean isSuspendedThere) {
        Binding last = binding;
        Binding next = new Binding(leader);
        next.replaces = last == null || !isSuspendedThere ? 0 : last.number == 0 ? last.replaces : last.number;
        binding = next;
        return new Resumption.Consumer(
                terms(usesCredit || isLeaving), next, servedEpoch, subscribedMillis, next.replaces);
    }

    void resumed(long numberThere) {
        Objects.requireNonNull(binding).number = numberThere;
    }

    private Subscription terms(boolean withCredit) {
        MemberOptions member = owner.queue.record().isElastic() ? terms.member().withToken(token()) : terms.member();
        return new Subscription(
                terms.tag(),
                terms.noAck(),
                terms.exclusive(),
                prefetch,
                withCredit,
                terms.priority(),
                member,
                terms.worker());
    }

    // Cancellation.

    /** Tells the session that no leader serves the consumer. */
    void fail(boolean isDeleted) {
        Loop loop = owner.loop;
        if (!isAccepted) {
            loop.send(
                    loop,
                    subscriber::subscribed,
                    isDeleted ? ConsumeOutcome.QUEUE_DELETED : ConsumeOutcome.QUEUE_UNREACHABLE);
        } else if (!isLeaving) {
            loop.send(
                    loop,
                    subscriber::cancelled,
                    isDeleted ? Subscriber.Cancellation.QUEUE_DELETED : Subscriber.Cancellation.QUEUE_UNREACHABLE);
        }
    }

    /** The subscription at one leader. */
    private final class Binding implements Subscriber {
        final Attachment leader;

        long number;
        long replaces;
        boolean isStarted;

        /** The bytes that this leader has delivered, and that have not been reported to it as written. */
        int windowBytes;

        /** The prefetch limit that was last sent to this leader. */
        private int sentPrefetch = prefetch;

        Binding(Attachment leader) {
            this.leader = leader;
        }

        void updatePrefetch() {
            if (sentPrefetch != prefetch) {
                sentPrefetch = prefetch;
                leader.port.setPrefetch(owner.loop, number, prefetch);
            }
        }

        @Override
        public void subscribed(ConsumeOutcome outcome) {
            if (leader.hasEnded()) {
                return;
            } else if (outcome == ConsumeOutcome.QUEUE_UNREACHABLE) {
                owner.resigned(leader);
                return;
            }
            // If the consumer was accepted before, it has subscribed again only to reach this leader, and the session
            // needs no second answer.
            if (isAccepted) {
                if (outcome != ConsumeOutcome.ACCEPTED && owner.consumers.remove(FailoverConsumer.this)) {
                    fail(outcome == ConsumeOutcome.QUEUE_DELETED);
                }
                return;
            }
            isAccepted = outcome == ConsumeOutcome.ACCEPTED;
            if (isAccepted || owner.consumers.remove(FailoverConsumer.this)) {
                subscriber.subscribed(outcome);
            }
        }

        @Override
        public void delivered(Delivery delivery) {
            if (leader.hasEnded()) {
                discard(delivery);
            } else if (leader.gate.isClosed()) {
                leader.gate.deliver(() -> released(delivery));
            } else {
                pass(delivery);
            }
        }

        /**
         * Passes on a delivery that the {@link StallGate} has held back, unless its leader was lost meanwhile. An
         * auto-ack delivery is passed on even then, because the message has already left its queue.
         */
        private void released(Delivery delivery) {
            if (leader.hasEnded() && !terms.noAck()) {
                discard(delivery);
            } else {
                pass(delivery);
            }
        }

        private void pass(Delivery delivery) {
            credit -= usesCredit && credit > 0 ? 1 : 0;
            windowBytes += delivery.message().footprint();
            servedEpoch = owner.epoch();
            subscriber.delivered(terms.noAck() ? delivery : owner.settlements.hold(delivery, FailoverConsumer.this));
        }

        /**
         * Discards a former leader's delivery. The delivery is released to that leader; an auto-ack delivery has
         * already left its queue, and is counted as dropped. The consumer's credit is not reduced, so the next leader
         * can use it.
         */
        private void discard(Delivery delivery) {
            if (terms.noAck()) {
                owner.queue.origins().drops().count(DropReason.CONSUMER_GONE, owner.queue.record(), 1);
            } else {
                owner.release(Leftovers.of(leader, delivery));
            }
        }

        @Override
        public void wantsCredit() {
            inOrder(() -> {
                if (!isLeaving && !hasAskedForCredit) {
                    hasAskedForCredit = true;
                    subscriber.wantsCredit();
                }
            });
        }

        @Override
        public void creditReturned(int count) {
            inOrder(() -> {
                credit -= count;
                subscriber.creditReturned(count);
            });
        }

        @Override
        public void creditRequired(boolean required) {
            inOrder(() -> {
                usesCredit = required;
                subscriber.creditRequired(required);
            });
        }

        @Override
        public void activityChanged(Activity told) {
            inOrder(() -> {
                Activity known = activity;
                if (known == null || (known != told && !(known.isTakeover() && told.isTakeover()))) {
                    // A consumer that stood by has had a predecessor, of which only an earlier leader knew.
                    activity = told == Activity.FIRST && known == Activity.STANDBY ? Activity.NEW_LEADER : told;
                    subscriber.activityChanged(activity);
                }
            });
        }

        @Override
        public void cancelled(Cancellation why) {
            inOrder(() -> {
                if (why == Cancellation.QUEUE_DELETED) {
                    owner.consumers.remove(FailoverConsumer.this);
                    subscriber.cancelled(why);
                } else {
                    owner.resigned(leader);
                }
            });
        }

        /**
         * Handles an event from the leader after any deliveries that the {@link StallGate} holds back, unless that
         * leader is lost by then.
         */
        private void inOrder(Runnable event) {
            leader.gate.inOrder(() -> {
                if (!leader.hasEnded()) {
                    event.run();
                }
            });
        }
    }
}

package io.jumpmq.cluster.failover;

import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Fetched;
import io.jumpmq.broker.queue.port.LeaderPort;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.Settlement;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * One loop's unanswered requests to one queue, such as a get or a purge. If the leader is lost, a request that may have
 * taken effect is repeated only if repeating it is harmless.
 */
final class Requests {
    /** Sends a request to a leader. */
    interface Call<R> {
        void send(LeaderPort leader, Receiver<QueueReply<R>> reply);

        default boolean isDelivery(R result) {
            return false;
        }

        /** Converts the leader's result into the one for the client. */
        default R accept(R result) {
            return result;
        }

        /** Undoes a result that came too late, from a former leader. */
        default void discard(LeaderPort leader, R result) {}
    }

    private final OriginQueue owner;

    /** The open requests in the order in which they were made. */
    private final Set<Request<?>> open = new LinkedHashSet<>(0);

    Requests(OriginQueue owner) {
        this.owner = owner;
    }

    boolean isEmpty() {
        return open.isEmpty();
    }

    boolean isInFlight() {
        return open.stream().anyMatch(request -> request.isInFlight);
    }

    <R> void sendUntilAnswered(Call<R> call, Receiver<QueueReply<R>> answer) {
        add(new Request<>(call, true, answer));
    }

    <R> void sendAtMostOnce(Call<R> call, Receiver<QueueReply<R>> answer) {
        add(new Request<>(call, false, answer));
    }

    /**
     * Fetches a message. If the answer is lost, the message is requeued and the request repeated, except in auto-ack
     * mode.
     */
    void get(boolean noAck, Receiver<QueueReply<Fetched>> answer) {
        add(new Request<>(new Get(noAck), !noAck, answer));
    }

    private final class Get implements Call<Fetched> {
        private final boolean noAck;

        Get(boolean noAck) {
            this.noAck = noAck;
        }

        @Override
        public void send(LeaderPort leader, Receiver<QueueReply<Fetched>> reply) {
            leader.get(owner.loop, noAck, reply);
        }

        @Override
        public boolean isDelivery(Fetched fetched) {
            return fetched.delivery() != null;
        }

        @Override
        public Fetched accept(Fetched fetched) {
            Delivery delivery = fetched.delivery();
            return delivery == null || noAck
                    ? fetched
                    : new Fetched(owner.settlements.hold(delivery, null), fetched.left());
        }

        @Override
        public void discard(LeaderPort leader, Fetched fetched) {
            if (fetched.delivery() != null && !noAck) {
                leader.settle(owner.loop, Settlement.RELEASE, fetched.delivery());
            }
        }
    }

    private void add(Request<?> request) {
        open.add(request);
        Attachment leader = owner.attachment();
        if (leader != null && leader.takesWork()) {
            request.send(leader);
        } else {
            owner.requireLeader();
        }
    }

    void sendWaiting(Attachment leader) {
        for (Request<?> request : open) {
            if (!request.isInFlight) {
                request.send(leader);
            }
        }
    }

    void detached() {
        for (Request<?> request : List.copyOf(open)) {
            if (request.isInFlight && !request.isRepeatable) {
                request.fail();
            }
            request.isInDoubt |= request.isInFlight;
            request.isInFlight = false;
        }
    }

    void fail() {
        List.copyOf(open).forEach(Request::fail);
    }

    private final class Request<R> {
        private final Call<R> call;
        private final boolean isRepeatable;
        private final Receiver<QueueReply<R>> answer;
        private boolean isInFlight;

        /** Whether an earlier attempt may have taken effect. */
        private boolean isInDoubt;

        Request(Call<R> call, boolean isRepeatable, Receiver<QueueReply<R>> answer) {
            this.call = call;
            this.isRepeatable = isRepeatable;
            this.answer = answer;
        }

        private void send(Attachment leader) {
            isInFlight = true;
            call.send(leader.port, reply -> {
                if (reply instanceof QueueReply.Answered<R> answered && call.isDelivery(answered.value())) {
                    leader.gate.deliver(() -> onReply(leader, reply));
                } else {
                    leader.gate.inOrder(() -> onReply(leader, reply));
                }
            });
        }

        private void onReply(Attachment leader, QueueReply<R> reply) {
            if (leader.hasEnded()) {
                if (reply instanceof QueueReply.Answered<R> late) {
                    call.discard(leader.port, late.value());
                }
                return;
            }
            isInFlight = false;
            if (reply instanceof QueueReply.Answered<R> answered) {
                open.remove(this);
                answer.receive(new QueueReply.Answered<>(call.accept(answered.value())));
            } else {
                isInDoubt |= reply.isInDoubt();
                if (!isRepeatable && reply instanceof QueueReply.Unreachable<R>) {
                    fail();
                }
                owner.resigned(leader);
            }
            owner.answered(leader);
        }

        private void fail() {
            open.remove(this);
            owner.loop.send(owner.loop, answer, new QueueReply.Unreachable<>(isInDoubt || isInFlight));
        }
    }
}

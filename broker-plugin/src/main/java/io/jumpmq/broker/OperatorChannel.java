package io.jumpmq.broker;

import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.loop.Receiver;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.forward.DeadLetter;
import io.jumpmq.broker.queue.port.DeleteRequest;
import io.jumpmq.broker.queue.port.Delivery;
import io.jumpmq.broker.queue.port.Fetched;
import io.jumpmq.broker.queue.port.MovePermit;
import io.jumpmq.broker.queue.port.Publication;
import io.jumpmq.broker.queue.port.PublishOutcome;
import io.jumpmq.broker.queue.port.QueueLeader;
import io.jumpmq.broker.queue.port.QueuePort;
import io.jumpmq.broker.queue.port.QueueReply;
import io.jumpmq.broker.queue.port.QueueReply.Answered;
import io.jumpmq.broker.queue.port.QueueUnreachableException;
import io.jumpmq.broker.queue.port.Settlement;
import io.jumpmq.broker.queue.stats.QueueStat;
import io.jumpmq.broker.runtime.Publisher;
import io.jumpmq.metrics.ChannelCounters;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.ReplyCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * A channel without a connection, through which the management API publishes and fetches messages. It runs on the
 * broker's first event loop unless a method says otherwise, and any thread may call it.
 */
public final class OperatorChannel {
    private static final String NAME = "management";

    private final Broker broker;
    private final Loop ownerLoop;

    public OperatorChannel(Broker broker) {
        this.broker = broker;
        this.ownerLoop = broker.loops().get(0);
    }

    /**
     * A fetched message.
     *
     * @param left the number of ready messages behind it
     */
    public record Got(Message message, boolean redelivered, int left) {
        public Got {
            message = DeadLetter.forClients(message);
        }
    }

    /**
     * Publishes a user's message. The future completes when every queue has answered, with whether the message was
     * routed. It fails with a {@link QueueUnreachableException} if a queue cannot be reached, with an {@link
     * AlarmException} if a queue's node has an alarm, and with an {@link AmqpException} if a queue is full.
     */
    public CompletableFuture<Boolean> publish(
            VirtualHost vhost, ExchangeRecord exchange, Message message, String user) {
        return publish(
                vhost, exchange, message, user, queues -> broker.backpressure().alarmFor(queues));
    }

    /** As {@link #publish}, for a health check that fetches its message again at once: an alarm does not stop it. */
    public CompletableFuture<Boolean> probe(VirtualHost vhost, ExchangeRecord exchange, Message message, String user) {
        return publish(vhost, exchange, message, user, queues -> "");
    }

    private CompletableFuture<Boolean> publish(
            VirtualHost vhost,
            ExchangeRecord exchange,
            Message message,
            String user,
            Function<QueuePort[], String> alarms) {
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        onOwnerLoop(done, () -> {
            Publisher publisher = publisher(vhost);
            QueuePort[] queues = publisher.route(exchange, message);
            String alarm = alarms.apply(queues);
            if (!alarm.isEmpty()) {
                throw new AlarmException(alarm);
            }
            if (queues.length == 0 && ReplyAddresses.isReply(exchange, message)) {
                ChannelCounters counters = counters(vhost);
                counters.published(false, message.bodyBytes());
                broker.replies().deliver(ownerLoop, message, reached -> {
                    ReplyAddresses.count(counters, exchange, reached, false);
                    done.complete(reached);
                });
                return;
            }
            send(publisher, vhost, exchange, message, queues, user, () -> done.complete(false), (settled, outcome) -> {
                if (outcome == PublishOutcome.UNKNOWN) {
                    done.completeExceptionally(
                            QueueUnreachableException.ofChange("a queue behind " + exchange, "sent the message", true));
                } else if (outcome == PublishOutcome.UNREACHABLE) {
                    done.completeExceptionally(new QueueUnreachableException("a queue behind " + exchange));
                } else if (outcome == PublishOutcome.REFUSED) {
                    done.completeExceptionally(
                            new AmqpException(ReplyCode.PRECONDITION_FAILED, "a queue refuses it: it is full"));
                } else {
                    done.complete(true);
                }
            });
        });
        return done;
    }

    private ChannelCounters counters(VirtualHost vhost) {
        return broker.counters().channels(ownerLoop, vhost);
    }

    private Publisher publisher(VirtualHost vhost) {
        return broker.routers().publisher(broker, vhost, ownerLoop, expectsConfirm -> null);
    }

    /**
     * Publishes a message, and then calls {@code settlement} with the outcome, or {@code unroutable} if it has no
     * destination.
     */
    private void send(
            Publisher publisher,
            VirtualHost vhost,
            ExchangeRecord exchange,
            Message message,
            QueuePort[] queues,
            String user,
            Runnable unroutable,
            Publication.Settlement settlement) {
        ChannelCounters counters = counters(vhost);
        counters.published(false, message.bodyBytes());
        if (vhost.isTraced()) {
            firehose(vhost, user).published(message, Publisher.names(queues));
        }
        if (queues.length == 0) {
            publisher.sendUnrouted(counters, exchange, message, 0, settlement, () -> {
                publisher.countUnroutable(counters, exchange, false, false);
                unroutable.run();
            });
        } else {
            Publisher.countRouted(counters, exchange, queues.length);
            publisher.send(message, queues, 0, 0, settlement);
        }
    }

    /**
     * Moves messages from a queue that this node leads. The move runs on the queue's loop and ends with this leader, so
     * it never holds messages that a later move could overtake.
     */
    public CompletableFuture<Move.Outcome> move(QueueRecord queue, QueueLeader leader, Move move) {
        CompletableFuture<Move.Outcome> done = new CompletableFuture<>();
        Loop loop = broker.queues().loopOf(queue);
        Firehose firehose = new Firehose(broker, loop, move.vhost(), NAME, 1, move.user());
        onLoop(loop, done, () -> {
            MovePermit permit = leader.permitMove();
            if (permit == null) {
                done.complete(Move.Outcome.BUSY);
            } else {
                new OperatorMove(firehose, queue, leader, permit, move, done).start();
            }
        });
        return done;
    }

    /** Completes the future once the queue has processed the settlements that were sent to it. */
    private <R> void end(Source queue, R result, CompletableFuture<R> done) {
        queue.port.stat(ownerLoop, stat -> done.complete(result));
    }

    /**
     * A queue, with the {@link QueuePort} through which its first message was fetched. All settlements must go through
     * that same object.
     */
    private record Source(QueueRecord record, QueuePort port) {
        Source(QueueRecord record) {
            this(record, record.port());
        }

        boolean isQuorum() {
            return record.settings().quorum();
        }
    }

    /** Receives the result of a fetch. */
    private interface Fetch {
        void received(Fetched fetched);
    }

    /** Fetches a message, or fails the future if the queue cannot be reached. */
    private void fetch(Source queue, CompletableFuture<?> done, Fetch then) {
        queue.port.get(ownerLoop, false, reply -> {
            if (reply instanceof Answered<Fetched> answered) {
                try {
                    then.received(answered.value());
                } catch (AmqpException e) {
                    done.completeExceptionally(e);
                }
            } else {
                done.completeExceptionally(new QueueUnreachableException(queue.record));
            }
        });
    }

    private Firehose firehose(VirtualHost vhost, String user) {
        return new Firehose(broker, ownerLoop, vhost, NAME, 1, user);
    }

    /** Fetches and settles up to {@code count} messages. The caller must know that they are few and small. */
    public CompletableFuture<List<Got>> get(
            VirtualHost vhost, QueueRecord queue, int count, Settlement how, String user) {
        return hold(vhost, queue, count, Long.MAX_VALUE, user)
                .thenCompose(held -> held.settle(how).thenApply(done -> held.messages()));
    }

    /** Fetches up to {@code count} messages, and stops early at {@code maxBytes}. The caller must settle them. */
    public CompletableFuture<Held> hold(VirtualHost vhost, QueueRecord queue, int count, long maxBytes, String user) {
        CompletableFuture<Held> done = new CompletableFuture<>();
        onOwnerLoop(done, () -> new Held(new Source(queue), firehose(vhost, user)).fetchMore(count, maxBytes, done));
        return done;
    }

    /** Messages that were fetched together and are not yet settled. */
    public final class Held {
        private final Source queue;
        private final Firehose firehose;
        private final List<Delivery> deliveries = new ArrayList<>();
        private final List<Got> messages = new ArrayList<>();

        private Held(Source queue, Firehose firehose) {
            this.queue = queue;
            this.firehose = firehose;
        }

        private void fetchMore(int count, long bytes, CompletableFuture<Held> done) {
            if (count == 0 || bytes <= 0) {
                done.complete(this);
                return;
            }
            fetch(queue, done, fetched -> {
                Delivery delivery = fetched.delivery();
                if (delivery == null) {
                    if (deliveries.isEmpty()) {
                        fetched.requireMemory(queue.record);
                    }
                    counters(firehose.vhost()).gotNothing(queue.isQuorum());
                    done.complete(this);
                    return;
                }
                deliveries.add(delivery);
                messages.add(new Got(delivery.message(), delivery.redelivered(), fetched.left()));
                fetchMore(count - 1, bytes - delivery.message().footprint(), done);
            });
        }

        public List<Got> messages() {
            return List.copyOf(messages);
        }

        /** Settles all messages. The future completes when the queue has processed that. */
        public CompletableFuture<?> settle(Settlement how) {
            CompletableFuture<Settlement> done = new CompletableFuture<>();
            onOwnerLoop(done, () -> {
                queue.port.settle(ownerLoop, how, deliveries);
                for (Got got : messages) {
                    counters(firehose.vhost()).got(queue.isQuorum(), how == Settlement.ACK, got.redelivered);
                    if (firehose.vhost().isTraced()) {
                        firehose.delivered(queue.record, got.message, got.redelivered);
                    }
                }
                end(queue, how, done);
            });
            return done;
        }
    }

    /** Purges a queue through {@link QueuePort#purge}, and returns the number of messages dropped. */
    public CompletableFuture<Integer> purge(QueueRecord queue) {
        CompletableFuture<QueueReply<Integer>> done = new CompletableFuture<>();
        onOwnerLoop(done, () -> queue.port().purge(ownerLoop, done::complete));
        return done.thenApply(reply -> reply.changedOrThrow(queue, "purged"));
    }

    /** Deletes a queue through {@link QueueDeleter}, and returns the number of ready messages that it had. */
    public CompletableFuture<Integer> delete(QueueRecord queue, DeleteRequest request) {
        CompletableFuture<QueueDeleter.Reply> done = new CompletableFuture<>();
        onOwnerLoop(done, () -> QueueDeleter.delete(broker, ownerLoop, queue, request, done::complete));
        return done.thenApply(QueueDeleter.Reply::orThrow);
    }

    /** As {@link #delete}, for the buffer of a shovel that is about to get another source. */
    public CompletableFuture<Integer> deleteBuffer(QueueRecord queue, DeleteRequest request) {
        CompletableFuture<QueueDeleter.Reply> done = new CompletableFuture<>();
        onOwnerLoop(done, () -> QueueDeleter.deleteForShovel(broker, ownerLoop, queue, request, done::complete));
        return done.thenApply(QueueDeleter.Reply::orThrow);
    }

    /** Returns the statistics of queues by id. Unreachable queues are omitted. */
    public CompletableFuture<Map<Long, QueueStat>> stat(List<QueueRecord> queues) {
        CompletableFuture<Map<Long, QueueStat>> done = new CompletableFuture<>();
        Map<Long, QueueStat> stats = new HashMap<>();
        if (queues.isEmpty()) {
            done.complete(stats);
            return done;
        }
        onOwnerLoop(done, () -> {
            int[] open = {queues.size()};
            for (QueueRecord queue : queues) {
                Receiver<QueueReply<QueueStat>> answer = reply -> {
                    if (reply instanceof Answered<QueueStat> answered) {
                        stats.put(queue.id(), answered.value());
                    }
                    if (--open[0] == 0) {
                        done.complete(stats);
                    }
                };
                queue.port().stat(ownerLoop, answer);
            }
        });
        return done;
    }

    private <R> void onOwnerLoop(CompletableFuture<R> done, Runnable action) {
        onLoop(ownerLoop, done, action);
    }

    private static <R> void onLoop(Loop loop, CompletableFuture<R> done, Runnable action) {
        loop.submit(
                (Runnable task) -> {
                    try {
                        task.run();
                    } catch (RuntimeException e) {
                        done.completeExceptionally(e);
                    } catch (Error e) {
                        done.completeExceptionally(e);
                        loop.survived(e); // The caller may ignore the future, or have given up.
                    }
                },
                action);
    }
}

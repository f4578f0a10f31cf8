package io.jumpmq.broker.queue;

import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.settings.QueueSettings;
import java.util.List;

/**
 * The queue operations that {@link MessageQueueModelTest} performs, with messages and consumers identified by numbers.
 * {@link RealQueue} and the reference model {@link QueueModel} both implement them, and their answers must be equal.
 */
interface QueueSubject {
    /** A consumer's options. */
    record Terms(boolean noAck, boolean exclusive, int prefetch, boolean limited, int priority) {}

    /** A message's properties; -1 means that a property is not set. */
    record Mail(boolean persistent, int priority, int expiration) {}

    void publish(int id, Mail mail, Message message, long now);

    void get(boolean noAck, long now);

    void acknowledge(int id, long now);

    void reject(int id, long now);

    void requeue(List<Integer> ids, long now);

    void deadLettered(int id);

    void durable(long position);

    void add(int consumer, Terms terms, long now);

    void cancel(int consumer, long now);

    void close(List<Integer> consumers, List<Integer> ids, long now);

    void written(int consumer, int bytes, long now);

    void credit(int consumer, int count, boolean drain, long now);

    void limit(int consumer, boolean limited, long now);

    void update(QueueSettings settings, long now);

    void purge();

    void delete();

    void touch(long now);

    void tick(long now);

    /** All outputs since the last call, in order. */
    List<String> heard();

    /** All of the queue's statistics in one line. */
    String summary();
}

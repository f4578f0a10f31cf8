package io.jumpmq.broker.queue.elastic.diagnosis;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.exchange.KeySource;
import io.jumpmq.broker.queue.delivery.UnackedMessages;
import io.jumpmq.broker.queue.elastic.keys.MessageKeys;
import io.jumpmq.broker.queue.elastic.lines.Buckets;
import io.jumpmq.broker.queue.stats.Verdict;
import io.jumpmq.broker.queue.stats.Verdict.Kind;
import java.util.Arrays;

/** Tells a hot key from messages that have no key of their own: theirs is empty, or the queue's name, as with the default exchange. */
public final class MissingKeys {
    private final Buckets buckets;
    private final MessageKeys keys;
    private final byte[] queueName;

    public MissingKeys(Buckets buckets, MessageKeys keys, String queueName) {
        this.buckets = buckets;
        this.keys = keys;
        this.queueName = queueName.getBytes(UTF_8);
    }

    public Verdict applyTo(Verdict verdict, UnackedMessages unacked) {
        if (verdict.kind() != Kind.HOT_KEY) {
            return verdict;
        }
        boolean lacksKey = BucketKeys.typicalOf(buckets.get(verdict.bucket()))
                .or(() -> unacked.entries()
                        .filter(entry -> entry.bucket() == verdict.bucket())
                        .findFirst())
                .map(entry -> KeySource.bytes(keys.keyOf(entry.message())))
                .filter(key -> key.length == 0 || Arrays.equals(key, queueName))
                .isPresent();
        return lacksKey ? verdict.withKind(Kind.NO_KEY) : verdict;
    }
}

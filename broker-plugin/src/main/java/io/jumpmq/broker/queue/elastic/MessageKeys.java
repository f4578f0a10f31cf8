package io.jumpmq.broker.queue.elastic;

import io.jumpmq.broker.exchange.KeySource;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.ring.hash.HashAlgorithm;

/** Reads the key of an elastic queue's message. A key is known by its 64-bit hash, which also gives its bucket. */
public final class MessageKeys {
    private final KeySource source;
    private final boolean isByGroup;

    public MessageKeys(ElasticSettings settings) {
        this.source = new KeySource(settings.hashHeader(), settings.hashProperty());
        this.isByGroup = ElasticSettings.GROUP_ID.equals(settings.hashProperty());
    }

    /** A message's key; the empty string if it has none. */
    Object keyOf(Message message) {
        Object key = isByGroup ? message.header().groupId() : source.keyOf(message);
        return key == null || (key instanceof byte[] bytes && bytes.length == 0) ? "" : key;
    }

    /** The key as operators type it. A number becomes its decimal text. */
    public byte[] bytesOf(Message message) {
        return KeySource.bytes(keyOf(message));
    }

    long hashOf(Message message) {
        return hash(keyOf(message));
    }

    public static long hash(Object key) {
        return KeySource.hash(HashAlgorithm.JUMP, key);
    }

    @Override
    public String toString() {
        return source.toString();
    }
}

package io.jumpmq.broker.queue.elastic.keys;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.exchange.KeySource;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.queue.settings.ElasticSettings;
import io.jumpmq.broker.queue.settings.TenantSettings;
import io.jumpmq.broker.queue.tenant.TenantNames;
import io.jumpmq.ring.hash.HashAlgorithm;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads the key and the tenant of an elastic queue's message. A key is known by its 64-bit hash, which also gives its
 * bucket. Equal keys of two tenants are different keys, so a key that does not contain its tenant is <i>qualified</i>: it
 * becomes {@code TENANT/KEY}, in which the tenant's {@code %} and {@code /} are percent-encoded.
 */
public final class MessageKeys {
    private static final byte[] EMPTY = {};

    private final KeySource source;
    private final boolean isByGroup;

    /** The header that names the tenant; null if the key contains the tenant, or there are no tenants. */
    private final @Nullable String tenantHeader;

    /** The word of the key that names the tenant; 0 if it is the whole key, or no part of it. */
    private final int tenantWord;

    public MessageKeys(ElasticSettings settings) {
        TenantSettings tenants = settings.tenants();
        this.source = new KeySource(settings.hashHeader(), settings.hashProperty());
        this.isByGroup = ElasticSettings.GROUP_ID.equals(settings.hashProperty());
        this.tenantHeader = tenants != null && settings.qualifiesKeys() ? tenants.header() : null;
        this.tenantWord = tenants == null ? 0 : tenants.word();
    }

    /** A message's key before it is qualified; the empty string if it has none. */
    public Object keyOf(Message message) {
        Object key = isByGroup ? message.header().groupId() : source.keyOf(message);
        return key == null || (key instanceof byte[] bytes && bytes.length == 0) ? "" : key;
    }

    /** The key as operators type it. A number becomes its decimal text. */
    public byte[] bytesOf(Message message) {
        return KeySource.bytes(fullKeyOf(message));
    }

    public long hashOf(Message message) {
        return hash(fullKeyOf(message));
    }

    public static long hash(Object key) {
        return KeySource.hash(HashAlgorithm.JUMP, key);
    }

    private Object fullKeyOf(Message message) {
        return tenantHeader == null ? keyOf(message) : qualified(keyOf(message), tenantOf(message));
    }

    // The remaining methods are for queues with tenants.

    /** The name of a message's tenant. */
    public String tenantOf(Message message) {
        return tenantHeader == null
                ? tenantIn(textOf(keyOf(message)))
                : TenantNames.of(textOf(message.header(tenantHeader)));
    }

    /** The full key of a tenant's message. */
    public Object qualified(Object key, String tenant) {
        return qualifies() ? join(textOf(key), tenant) : key;
    }

    /** Whether its keys have the form {@code TENANT/KEY}. */
    public boolean qualifies() {
        return tenantHeader != null;
    }

    /** Joins a key and its tenant to {@code TENANT/KEY}. */
    public static byte[] join(byte[] text, String tenant) {
        byte[] prefix = (tenant.replace("%", "%25").replace("/", "%2F") + "/").getBytes(UTF_8);
        byte[] full = Arrays.copyOf(prefix, prefix.length + text.length);
        System.arraycopy(text, 0, full, prefix.length, text.length);
        return full;
    }

    /** The name of the tenant that has a key, as operators type it; null if the key lacks its {@code TENANT/}. */
    public @Nullable String tenantOfKey(byte[] key) {
        if (tenantHeader == null) {
            return tenantIn(key);
        }
        int end = endOfTenant(key);
        return end < 0
                ? null
                : new String(key, 0, end, UTF_8).replace("%2F", "/").replace("%25", "%");
    }

    /** The {@code KEY} of {@code TENANT/KEY}. */
    public static byte[] withoutTenant(byte[] qualified) {
        return Arrays.copyOfRange(qualified, endOfTenant(qualified) + 1, qualified.length);
    }

    /** The index of the slash in {@code TENANT/KEY}; -1 if there is none. */
    private static int endOfTenant(byte[] qualified) {
        return new String(qualified, ISO_8859_1).indexOf('/');
    }

    private String tenantIn(byte[] key) {
        if (tenantWord == 0) {
            return TenantNames.of(key);
        }
        int start = 0;
        for (int word = 1; word < tenantWord && start <= key.length; word++) {
            start = endOfWord(key, start) + 1;
        }
        return start > key.length
                ? TenantNames.NONE
                : TenantNames.of(Arrays.copyOfRange(key, start, endOfWord(key, start)));
    }

    private static int endOfWord(byte[] key, int start) {
        int end = start;
        while (end < key.length && key[end] != '.') {
            end++;
        }
        return end;
    }

    /** A value of any type as text. As when it is hashed, an array stands for its first element, and a table is missing. */
    private static byte[] textOf(@Nullable Object value) {
        if (value instanceof List<?> list) {
            return list.isEmpty() ? EMPTY : textOf(list.get(0));
        }
        return value == null || value instanceof Map ? EMPTY : KeySource.bytes(value);
    }

    @Override
    public String toString() {
        return source.toString();
    }
}

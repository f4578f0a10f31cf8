package io.jumpmq.broker.catalog.codec;

import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.QueueOption;
import io.jumpmq.broker.catalog.codec.FieldCodecs.StoredPolicy;
import io.netty.buffer.ByteBuf;
import java.util.HashMap;
import java.util.Map;

/**
 * Encodes the policy at the end of a change so that a router of release 0.3.0 can read it. Such a router refuses a key
 * that it does not know, but ignores trailing bytes. So a policy with newer keys is written twice: first without them,
 * and then whole. Routing depends on none of those keys.
 */
final class PolicyCodec {
    static final Codec<Policy> IN_CHANGE = new Codec<>(PolicyCodec::write, PolicyCodec::read);

    /** The catalog version of release 0.3.0. */
    private static final int OLDER_VERSION = 6;

    /** A policy must have a key, and must still displace those of lower priority. This key has no effect. */
    private static final Map<String, Object> NO_EFFECT = Map.of("queue-mode", "default");

    private PolicyCodec() {}

    private static void write(ByteBuf out, Policy policy) {
        Map<String, Object> older = new HashMap<>(policy.definition());
        for (QueueOption option : QueueOption.values()) {
            if (option.version() > OLDER_VERSION) {
                older.remove(option.key());
            }
        }
        if (older.size() < policy.definition().size()) {
            Map<String, Object> definition = older.isEmpty() ? NO_EFFECT : older;
            StoredPolicy.CODEC.write(
                    out,
                    new Policy(
                            policy.name(),
                            policy.pattern(),
                            policy.target(),
                            policy.priority(),
                            definition,
                            policy.operator()));
            out.writeBoolean(true);
        }
        StoredPolicy.CODEC.write(out, policy);
    }

    private static Policy read(ByteBuf in) {
        Policy first = StoredPolicy.CODEC.read(in);
        return in.isReadable() && in.readBoolean() ? StoredPolicy.CODEC.read(in) : first;
    }
}

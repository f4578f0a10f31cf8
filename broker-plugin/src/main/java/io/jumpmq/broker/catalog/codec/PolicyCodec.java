package io.jumpmq.broker.catalog.codec;

import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.QueueSetting;
import io.jumpmq.broker.catalog.SettingRule;
import io.jumpmq.broker.catalog.codec.FieldCodecs.StoredPolicy;
import io.netty.buffer.ByteBuf;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Encodes the policy at the end of a change so that routers of earlier releases can read it. Such a router refuses a key
 * that it does not know, or a value in another form, but ignores trailing bytes. So a policy with either is written several
 * times: for each earlier release without the keys that it lacks, and then as it was declared. Routing depends on none of
 * those keys.
 */
final class PolicyCodec {
    static final Codec<Policy> IN_CHANGE = new Codec<>(PolicyCodec::write, PolicyCodec::read);

    /** The catalog versions of release 0.3.0, which reads the first copy, and of 0.4.0, which reads up to two. */
    private static final List<Integer> OLDER_VERSIONS = List.of(6, 7);

    /** The catalog version of release 1.0.0. That release and 0.6.0 read copies until they meet the flag {@code false}. */
    private static final int FLAGGED_VERSION = 9;

    /** A policy must have a key, and must still displace those of lower priority. This key has no effect. */
    private static final Map<String, Object> NO_EFFECT = Map.of("queue-mode", "default");

    private PolicyCodec() {}

    private static void write(ByteBuf out, Policy policy) {
        OLDER_VERSIONS.forEach(version -> writeOlder(out, policy, knownTo(version, policy), true));
        Map<String, Object> known = knownTo(FLAGGED_VERSION, policy);
        if (known.size() < policy.definition().size()) {
            writeOlder(out, policy, known, false);
            out.writeBoolean(true); // Tells the last copy from the trailing fields of a later release.
        }
        StoredPolicy.CODEC.write(out, policy);
    }

    private static Map<String, Object> knownTo(int version, Policy policy) {
        Map<String, Object> known = new HashMap<>(policy.definition());
        QueueSetting.with(SettingRule.Repeat.IF_GIVEN)
                .filter(option -> option.rule().version() > version)
                .forEach(option -> known.remove(option.key()));
        return known;
    }

    /** Writes a copy with these values and a flag, unless the policy as declared serves as that copy. */
    private static void writeOlder(ByteBuf out, Policy policy, Map<String, Object> older, boolean flag) {
        if (!older.equals(policy.declared())) {
            StoredPolicy.CODEC.write(out, policy.with(older.isEmpty() ? NO_EFFECT : older));
            out.writeBoolean(flag);
        }
    }

    private static Policy read(ByteBuf in) {
        Policy copy = StoredPolicy.CODEC.read(in);
        while (in.isReadable() && in.readBoolean()) {
            copy = StoredPolicy.CODEC.read(in);
        }
        return in.isReadable() && in.readBoolean() ? StoredPolicy.CODEC.read(in) : copy;
    }
}

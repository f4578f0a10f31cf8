package io.jumpmq.broker.catalog.codec;

import io.jumpmq.broker.catalog.Policy;
import io.jumpmq.broker.catalog.codec.FieldCodecs.StoredPolicy;
import io.netty.buffer.ByteBuf;

/**
 * Encodes the policy at the end of a change. Releases up to 1.1.0 wrote up to three reduced copies before it, for the routers of
 * still earlier releases. A flag follows each of those copies, and one more precedes the policy if the last flag is {@code false}.
 */
final class PolicyCodec {
    static final Codec<Policy> IN_CHANGE = new Codec<>(StoredPolicy.CODEC::write, PolicyCodec::read);

    private PolicyCodec() {}

    private static Policy read(ByteBuf in) {
        Policy copy = StoredPolicy.CODEC.read(in);
        while (in.isReadable() && in.readBoolean()) {
            copy = StoredPolicy.CODEC.read(in);
        }
        return in.isReadable() && in.readBoolean() ? StoredPolicy.CODEC.read(in) : copy;
    }
}

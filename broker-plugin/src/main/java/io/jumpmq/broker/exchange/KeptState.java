package io.jumpmq.broker.exchange;

import io.jumpmq.plugin.Destination;
import io.jumpmq.plugin.DestinationNames;
import io.jumpmq.plugin.Router;
import io.jumpmq.value.FieldTable;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The stored state of an exchange whose type comes from a plugin: the last snapshot of its {@link Router}, and the
 * binding changes that happened while the plugin was missing. Replaying both gives the state that the exchange would
 * have if the plugin had always been installed.
 *
 * @param state the snapshot; null for a new exchange
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
record KeptState(byte @Nullable [] state, List<Step> since) {
    private static final byte VERSION = 1;

    /** A binding was added or removed. */
    record Step(boolean added, BindingRecord binding) {}

    /** Restores this state in a newly created {@link Router}. */
    void replay(Router router, DestinationNames names) {
        if (state != null) {
            router.restore(state.clone(), names);
        }
        for (Step step : since) {
            if (step.added) {
                router.bind(step.binding);
            } else {
                router.unbind(step.binding);
            }
        }
    }

    byte[] encode(DestinationNames names) {
        ByteBuf out = Unpooled.buffer();
        out.writeByte(VERSION).writeBoolean(state != null);
        if (state != null) {
            out.writeInt(state.length).writeBytes(state);
        }
        out.writeInt(since.size());
        for (Step step : since) {
            out.writeBoolean(step.added);
            write(out, names.write(step.binding.destination()));
            write(out, step.binding.key());
            step.binding.table().write(out);
        }
        byte[] bytes = new byte[out.readableBytes()];
        out.readBytes(bytes);
        return bytes;
    }

    private static void write(ByteBuf out, String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        out.writeInt(bytes.length).writeBytes(bytes);
    }

    /**
     * Decodes a stored state.
     *
     * @throws IllegalArgumentException if the bytes are invalid
     */
    static KeptState decode(byte[] encoded, DestinationNames names) {
        ByteBuf in = Unpooled.wrappedBuffer(encoded);
        try {
            int version = in.readByte();
            if (version != VERSION) {
                throw new IllegalArgumentException("unsupported exchange state version " + version);
            }
            byte[] state = in.readBoolean() ? bytes(in) : null;
            List<Step> since = new ArrayList<>();
            for (int left = in.readInt(); left > 0; left--) {
                boolean added = in.readBoolean();
                Destination destination = names.read(new String(bytes(in), StandardCharsets.UTF_8));
                String key = new String(bytes(in), StandardCharsets.UTF_8);
                since.add(new Step(added, new BindingRecord(destination, key, FieldTable.read(in))));
            }
            return new KeptState(state, since);
        } catch (IndexOutOfBoundsException e) {
            throw new IllegalArgumentException("the exchange state is truncated", e);
        }
    }

    private static byte[] bytes(ByteBuf in) {
        int length = in.readInt();
        if (length < 0 || length > in.readableBytes()) {
            throw new IndexOutOfBoundsException(length);
        }
        byte[] bytes = new byte[length];
        in.readBytes(bytes);
        return bytes;
    }
}

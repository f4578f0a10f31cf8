package com.example;

import io.jumpmq.plugin.Binding;
import io.jumpmq.plugin.Destination;
import io.jumpmq.plugin.DestinationNames;
import io.jumpmq.plugin.ExchangeType;
import io.jumpmq.plugin.NewExchange;
import io.jumpmq.plugin.PublishedMessage;
import io.jumpmq.plugin.RefusedException;
import io.jumpmq.plugin.Router;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.zip.CRC32;

public final class ModulusHashExchange implements ExchangeType {
    @Override
    public String name() {
        return "x-modulus-crc";
    }

    @Override
    public String description() {
        return "Modulus hashing exchange";
    }

    @Override
    public Router create(NewExchange exchange) {
        return new ModulusHashRouter();
    }

    private static final class ModulusHashRouter implements Router {
        private static final int FORMAT = 1;

        private record Entry(Destination destination, String key) {}

        /** Replaced, never modified: other threads may be routing with it. */
        private volatile List<Entry> entries = List.of();

        @Override
        public void validate(Binding binding) {
            if (!binding.arguments().isEmpty()) {
                throw new RefusedException("a binding of an x-modulus-crc exchange has no arguments");
            }
        }

        @Override
        public void bind(Binding binding) {
            List<Entry> more = new ArrayList<>(entries);
            more.add(new Entry(binding.destination(), binding.key()));
            entries = more;
        }

        @Override
        public void unbind(Binding binding) {
            List<Entry> fewer = new ArrayList<>(entries);
            int gone = fewer.indexOf(new Entry(binding.destination(), binding.key()));
            Entry last = fewer.remove(fewer.size() - 1);
            if (gone < fewer.size()) {
                fewer.set(gone, last); // Of the others, only the last one moves.
            }
            entries = fewer;
        }

        @Override
        public void route(PublishedMessage message, byte[] routingKey, Consumer<Destination> found) {
            List<Entry> now = entries;
            if (!now.isEmpty()) {
                CRC32 hash = new CRC32();
                hash.update(routingKey);
                found.accept(now.get((int) (hash.getValue() % now.size())).destination());
            }
        }

        @Override
        public boolean mayRepeat() {
            return true; // It looks at the routing key alone.
        }

        @Override
        public byte[] snapshot(DestinationNames names) {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            DataOutputStream out = new DataOutputStream(bytes);
            try {
                out.writeByte(FORMAT);
                out.writeInt(entries.size());
                for (Entry entry : entries) {
                    out.writeUTF(names.write(entry.destination()));
                    out.writeUTF(entry.key());
                }
            } catch (IOException e) {
                throw new IllegalStateException(e); // A byte array does not throw.
            }
            return bytes.toByteArray();
        }

        @Override
        public void restore(byte[] snapshot, DestinationNames names) {
            List<Entry> restored = new ArrayList<>();
            DataInputStream in = new DataInputStream(new ByteArrayInputStream(snapshot));
            try {
                if (in.readByte() != FORMAT) {
                    throw new IllegalArgumentException("state was written by a newer x-modulus-crc");
                }
                for (int left = in.readInt(); left > 0; left--) {
                    restored.add(new Entry(names.read(in.readUTF()), in.readUTF()));
                }
            } catch (IOException e) {
                throw new IllegalArgumentException("invalid state of x-modulus-crc", e);
            }
            entries = restored;
        }
    }
}

package io.jumpmq.session.amqp10.types;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Builds an encoded map, such as a message's annotations or application properties. A method writes each entry's key,
 * and the caller then writes the value.
 */
public final class MapSection {
    private final ByteBuf entries = Unpooled.buffer();
    private int items;

    /** Begins an entry with a symbol key, as annotations have. */
    public ByteBuf symbol(String key) {
        items += 2;
        ValueWriter.symbol(entries, key);
        return entries;
    }

    /** Begins an entry with a string key, as application properties have. */
    public ByteBuf string(String key) {
        items += 2;
        ValueWriter.string(entries, key);
        return entries;
    }

    /** Copies the entries of the next map in the buffer unchanged, except those with one of these keys. */
    public void copy(ByteBuf in, Set<String> without) {
        for (int left = Values.count(in, Values.type(in)); left > 0; left -= 2) {
            int start = in.readerIndex();
            String key = key(in);
            Values.skip(in);
            if (key == null || !without.contains(key)) {
                entries.writeBytes(in, start, in.readerIndex() - start);
                items += 2;
            }
        }
    }

    /** Advances through the next map in the buffer to the value of a key. Returns whether the key was found. */
    public static boolean seek(ByteBuf in, String key) {
        for (int left = Values.count(in, Values.type(in)); left > 0; left -= 2) {
            if (key.equals(key(in))) {
                return true;
            }
            Values.skip(in);
        }
        return false;
    }

    /** Reads a key; null if it is not text. */
    private static @Nullable String key(ByteBuf in) {
        int type = Values.type(in);
        if (Values.isText(type)) {
            return Values.text(in, type);
        }
        in.skipBytes(Values.width(in, type));
        return null;
    }

    /** Writes the map as a message section, unless it is empty. */
    public void write(int section, ByteBuf out) {
        if (items > 0) {
            ValueWriter.section(out, section);
            write(out);
        }
    }

    /** Writes the map without a section descriptor. */
    public void write(ByteBuf out) {
        int map = ValueWriter.begin(out, TypeCode.MAP32);
        out.writeBytes(entries);
        ValueWriter.end(out, map, items);
    }
}

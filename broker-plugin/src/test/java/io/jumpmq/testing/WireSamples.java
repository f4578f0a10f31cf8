package io.jumpmq.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.value.AmqpException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.zip.CRC32;

/**
 * Checks that a codec still behaves as it did in a release, by comparing it with a file in {@code releases/wire}. Each
 * line there has a sample's name, its bytes, and a checksum of the values and errors that decoding gives when those
 * bytes are truncated, extended or damaged.
 */
public final class WireSamples {
    private final List<String> lines = new ArrayList<>();

    public <T> void add(String name, T sample, BiConsumer<ByteBuf, T> write, Function<ByteBuf, T> read) {
        byte[] bytes = encode(sample, write);
        CRC32 results = new CRC32();
        for (byte[] input : variants(bytes)) {
            results.update((decode(input, write, read) + "\n").getBytes(UTF_8));
        }
        lines.add("%s %s %08x".formatted(name, ByteBufUtil.hexDump(bytes), results.getValue()));
    }

    /** Checks that each sample recorded in the file is unchanged. Samples that the file lacks are accepted. */
    public void assertAsReleased(String file) throws IOException {
        assertThat(lines).containsAll(Files.readAllLines(Path.of("src/test/resources/releases/wire", file)));
    }

    private static List<byte[]> variants(byte[] bytes) {
        List<byte[]> variants = new ArrayList<>(List.of(bytes, Arrays.copyOf(bytes, bytes.length + 1)));
        for (int i = 0; i < bytes.length; i++) {
            variants.add(Arrays.copyOf(bytes, i));
            byte[] damaged = bytes.clone();
            damaged[i] = (byte) ~bytes[i];
            variants.add(damaged);
        }
        return variants;
    }

    private static <T> byte[] encode(T value, BiConsumer<ByteBuf, T> write) {
        ByteBuf out = Unpooled.buffer();
        write.accept(out, value);
        return ByteBufUtil.getBytes(out);
    }

    private static <T> String decode(byte[] input, BiConsumer<ByteBuf, T> write, Function<ByteBuf, T> read) {
        try {
            return ByteBufUtil.hexDump(encode(read.apply(Unpooled.wrappedBuffer(input)), write));
        } catch (AmqpException e) {
            return e.reply() + " " + e.getMessage();
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            return e.getClass().getName(); // Omit the text, which may come from Java or Netty and reaches no peer.
        }
    }
}

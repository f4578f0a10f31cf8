package io.jumpmq.text;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.apache.commons.io.input.InfiniteCircularInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class TextReadingTest {
    private static List<String> streamed(InputStream in) throws IOException {
        List<String> lines = new ArrayList<>();
        TextStream.forEachLine(in, lines::add);
        return lines;
    }

    private static List<String> streamed(byte[] content) throws IOException {
        return streamed(new ByteArrayInputStream(content));
    }

    private static InputStream byteByByte(byte[] content) {
        return new ByteArrayInputStream(content) {
            @Override
            public synchronized int read(byte[] into, int offset, int length) {
                return super.read(into, offset, Math.min(length, 1));
            }
        };
    }

    @ParameterizedTest
    @EnumSource
    void everyEncodingAndLineEndingGivesTheSameLines(Saved saved) throws IOException {
        List<String> lines = List.of("one", "", "Grüße 😀", "last");
        byte[] content = saved.bytes(String.join("\n", lines) + "\n");
        assertThat(TextFile.of(content).lines()).extracting(TextFile.Line::text).isEqualTo(lines);
        assertThat(streamed(content)).isEqualTo(lines);
        assertThat(streamed(byteByByte(content))).isEqualTo(lines);
        assertThat(TextStream.firstLine(byteByByte(content))).isEqualTo("one");
    }

    @ParameterizedTest
    @EnumSource
    void inputLargerThanTheBuffersKeepsEveryCharacter(Saved saved) throws IOException {
        List<String> lines = Collections.nCopies(40_000, "ab" + "😀".repeat(7));
        assertThat(streamed(saved.bytes(String.join("\n", lines))).equals(lines))
                .isTrue();
    }

    @Test
    void anInvalidByteIsReportedWithItsPositionAndWithoutTheContent() throws IOException {
        TextFile file = TextFile.of("fine\nsüß\n".getBytes(ISO_8859_1));
        assertThat(file.lines().get(0).strictText()).isEqualTo("fine");
        assertThatThrownBy(file::text).hasMessage("line 2 is not UTF-8: save the file as UTF-8");
        assertThat(TextFile.of("\uFFFD".getBytes(UTF_8)).text()).isEqualTo("\uFFFD");
    }

    @Test
    void truncatedUtf16IsRefused() {
        byte[] content = Saved.UTF_16_LITTLE.bytes("abc");
        assertThatThrownBy(() ->
                        TextFile.of(Arrays.copyOf(content, content.length - 1)).text())
                .hasMessageEndingWith("save the file as UTF-8");
    }

    @Test
    void utf16WithoutAByteOrderMarkIsRefused() {
        assertThatThrownBy(() -> TextFile.of("abc".getBytes(UTF_16LE)))
                .hasMessage("it contains a zero byte: save the file as UTF-8");
    }

    @Test
    void aFileAboveTheSizeLimitIsRefused(@TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("file"), "12345");
        assertThat(TextFile.bytes(file, 5)).hasSize(5);
        assertThatThrownBy(() -> TextFile.bytes(file, 4)).hasMessageContaining("limit of 4 bytes");
    }

    @Test
    void aLineAboveTheLimitIsRefusedEvenIfItNeverEnds() throws IOException {
        String longest = "x".repeat(1 << 20);
        assertThat(streamed((longest + "\n").repeat(3).getBytes(UTF_8)).size()).isEqualTo(3);
        assertThatThrownBy(() -> streamed((longest + "x").getBytes(UTF_8))).hasMessageContaining("a line is longer");
        assertThatThrownBy(() -> streamed(new InfiniteCircularInputStream(new byte[] {'x'})))
                .hasMessageContaining("a line is longer");
    }

    @Test
    @SuppressWarnings("InputStreamSlowMultibyteRead") // The test reads only two bytes.
    void aShortTypedLineIsReadWithoutWaitingForMore() throws IOException {
        InputStream terminal = new ByteArrayInputStream("x\n".getBytes(UTF_8)) {
            @Override
            public synchronized int read() {
                assertThat(available()).as("bytes typed").isPositive();
                return super.read();
            }
        };
        assertThat(TextStream.firstLine(terminal)).isEqualTo("x");
    }
}

package io.jumpmq.value;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class FieldTableTest {
    /** Each of its bytes is the letter L. */
    private static final long LETTERS = 0x4c4c_4c4c_4c4c_4c4cL;

    private static final FieldTable STANDARD = FieldTable.of(Map.of(
            "L",
            LETTERS,
            "text",
            "LL",
            "bytes",
            new byte[] {'L'},
            "array",
            List.of((byte) 'L', LETTERS, List.of(FieldTable.of(Map.of("deep", LETTERS)), 2.5, LETTERS))));

    @Test
    void theTypeLBecomesTheStandardTypeAtAnyDepthAndNoOtherByteChanges() {
        String encoded = new String(STANDARD.encoded(), ISO_8859_1).replace("lLLLLLLLL", "LLLLLLLLL");
        FieldTable received = FieldTable.read(Unpooled.wrappedBuffer(encoded.getBytes(ISO_8859_1)));

        assertThat(received.withStandardTypes().encoded()).isEqualTo(STANDARD.encoded());
        assertThat(received.encoded()).isNotEqualTo(STANDARD.encoded());
        assertThat(STANDARD.withPyAmqpTypes().encoded()).isEqualTo(received.encoded());
    }

    @Test
    void aTableWithoutTheTypeLIsNotCopied() {
        assertThat(STANDARD.withStandardTypes()).isSameAs(STANDARD);
    }
}

package io.jumpmq.broker.catalog.codec;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.catalog.Change;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Reads records that release 1.1.0 has written, in which reduced copies precede the policy. */
class PolicyCodecTest {
    private static Map<String, Object> definitionIn(String hex) {
        Change decoded = ChangeCodec.decode(ByteBuffer.wrap(HexFormat.of().parseHex(hex)));
        return ((Change.PolicySet) decoded).policy().definition();
    }

    @Test
    void thePolicyIsTheLastOfThreeCopies() {
        String stored =
                "0e000000012f00000001700000000000000006515545554553000000000000000000000000140a6d61782d6c656e6774"
                        + "686c00000000000000010100000001700000000000000006515545554553000000000000000000000000290a6d61782d"
                        + "6c656e6774686c00000000000000010b6d61782d756e61636b65646c0000000000000002010000000170000000000000"
                        + "00065155455545530000000000000000000000003d0a6d61782d6c656e6774686c00000000000000010b6d61782d756e"
                        + "61636b65646c0000000000000002096f6e2d72656a65637453000000057265747279";

        assertThat(definitionIn(stored)).containsOnlyKeys("max-length", "max-unacked", "on-reject");
    }

    @Test
    void thePolicyIsTheLastOfFourCopies() {
        String stored =
                "0e000000012f00000001700000000000000006515545554553000000000000000000000000170a71756575652d6d6f64"
                        + "65530000000764656661756c740100000001700000000000000006515545554553000000000000000000000000150b6d"
                        + "61782d756e61636b65646c00000000000000020100000001700000000000000006515545554553000000000000000000"
                        + "000000290b6d61782d756e61636b65646c0000000000000002096f6e2d72656a65637453000000057265747279000100"
                        + "000001700000000000000006515545554553000000000000000000000000400d65787065637465642d776169746c0000"
                        + "00000000ea600b6d61782d756e61636b65646c0000000000000002096f6e2d72656a65637453000000057265747279";

        assertThat(definitionIn(stored)).containsOnlyKeys("max-unacked", "on-reject", "expected-wait");
    }
}

package io.jumpmq.ring;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Encodes destinations for a snapshot. Two destinations must have equal bytes exactly if they are equal. */
public interface DestinationCodec<D> {
    /** Encodes names as UTF-8. Unpaired surrogates are refused, because replacing them could make two names equal. */
    DestinationCodec<String> TEXT = new DestinationCodec<>() {
        @Override
        public byte[] encode(String destination) {
            byte[] bytes = destination.getBytes(StandardCharsets.UTF_8);
            if (!new String(bytes, StandardCharsets.UTF_8).equals(destination)) {
                throw new IllegalArgumentException("a destination name is not valid Unicode");
            }
            return bytes;
        }

        @Override
        public String decode(byte[] bytes) {
            String destination = new String(bytes, StandardCharsets.UTF_8);
            if (!Arrays.equals(destination.getBytes(StandardCharsets.UTF_8), bytes)) {
                throw new IllegalArgumentException("a destination name is not valid UTF-8");
            }
            return destination;
        }
    };

    /**
     * Encodes a destination.
     *
     * @throws IllegalArgumentException if it cannot be encoded
     */
    byte[] encode(D destination);

    /**
     * Decodes a destination.
     *
     * @throws IllegalArgumentException if the bytes are not a valid destination
     */
    D decode(byte[] bytes);
}

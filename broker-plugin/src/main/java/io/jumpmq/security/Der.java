package io.jumpmq.security;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.List;

/**
 * A DER-encoded ASN.1 value, with just enough decoding for the names in certificates. The input is well formed, because
 * Java has already parsed the certificate.
 */
record Der(int tag, ByteBuffer content) {
    private static final int CONSTRUCTED = 0x20;
    private static final int UTF8_STRING = 0x0c;
    private static final int UNIVERSAL_STRING = 0x1c;
    private static final int BMP_STRING = 0x1e;
    private static final Charset UTF_32BE = Charset.forName("UTF-32BE");

    static Der of(byte[] encoded) {
        return next(ByteBuffer.wrap(encoded));
    }

    private static Der next(ByteBuffer in) {
        int tag = in.get() & 0xff;
        int length = in.get() & 0xff;
        if (length > 0x7f) {
            int bytes = length & 0x7f;
            length = 0;
            for (int i = 0; i < bytes; i++) {
                length = length << 8 | (in.get() & 0xff);
            }
        }
        ByteBuffer content = in.slice(in.position(), length);
        in.position(in.position() + length);
        return new Der(tag, content);
    }

    boolean isConstructed() {
        return (tag & CONSTRUCTED) != 0;
    }

    /** The elements of a constructed value. */
    List<Der> values() {
        ByteBuffer in = content.duplicate();
        List<Der> values = new ArrayList<>();
        while (in.hasRemaining()) {
            values.add(next(in));
        }
        return values;
    }

    /** Decodes any ASN.1 string type. */
    String text() {
        Charset charset = switch (tag) {
            case UTF8_STRING -> UTF_8;
            case UNIVERSAL_STRING -> UTF_32BE;
            case BMP_STRING -> UTF_16BE;
            default -> ISO_8859_1;
        };
        return charset.decode(content.duplicate()).toString();
    }

    /** Decodes an object identifier into dotted notation. */
    String identifier() {
        StringBuilder text = new StringBuilder();
        ByteBuffer in = content.duplicate();
        while (in.hasRemaining()) {
            long number = 0;
            int next;
            do {
                next = in.get();
                number = number << 7 | (next & 0x7f);
            } while (next < 0);
            if (text.isEmpty()) {
                long first = Math.min(number / 40, 2); // The first two components are encoded as one number.
                text.append(first).append('.').append(number - 40 * first);
            } else {
                text.append('.').append(number);
            }
        }
        return text.toString();
    }
}

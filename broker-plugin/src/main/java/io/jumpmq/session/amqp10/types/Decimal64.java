package io.jumpmq.session.amqp10.types;

import java.math.BigDecimal;
import org.jspecify.annotations.Nullable;

/** Converts AMQP 1.0's decimal64 type: an IEEE 754 decimal with a binary integer significand. */
final class Decimal64 {
    private static final int DIGITS = 53;
    private static final int BIAS = 398;
    private static final int EXPONENT = 0x3ff;

    private Decimal64() {}

    /** Encodes a number whose unscaled value has at most 32 bits, and whose scale is from 0 to 255. */
    static long toBits(BigDecimal number) {
        long digits = number.unscaledValue().longValue();
        return (digits < 0 ? Long.MIN_VALUE : 0) | (long) (BIAS - number.scale()) << DIGITS | Math.abs(digits);
    }

    /** Decodes a number. Returns null for NaN, an infinity, or a significand of more than 53 bits. */
    static @Nullable BigDecimal toNumber(long bits) {
        if ((bits >>> 61 & 3) == 3) {
            return null;
        }
        long digits = bits & (1L << DIGITS) - 1;
        int scale = BIAS - (int) (bits >>> DIGITS & EXPONENT);
        return BigDecimal.valueOf(bits < 0 ? -digits : digits, scale);
    }
}

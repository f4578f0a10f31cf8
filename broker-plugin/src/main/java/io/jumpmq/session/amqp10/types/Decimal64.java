package io.jumpmq.session.amqp10.types;

import java.math.BigDecimal;
import org.jspecify.annotations.Nullable;

/** Decimal numbers of 64 bits as AMQP 1.0 has them: IEEE 754, with a binary integer for the digits. */
final class Decimal64 {
    private static final int DIGITS = 53;
    private static final int BIAS = 398;
    private static final int EXPONENT = 0x3ff;

    private Decimal64() {}

    /** The number's digits have at most 32 bits, its scale is from 0 to 255. */
    static long toBits(BigDecimal number) {
        long digits = number.unscaledValue().longValue();
        return (digits < 0 ? Long.MIN_VALUE : 0) | (long) (BIAS - number.scale()) << DIGITS | Math.abs(digits);
    }

    /** Null for what is no number, and for those with more than 53 bits of digits. */
    static @Nullable BigDecimal toNumber(long bits) {
        if ((bits >>> 61 & 3) == 3) {
            return null;
        }
        long digits = bits & (1L << DIGITS) - 1;
        int scale = BIAS - (int) (bits >>> DIGITS & EXPONENT);
        return BigDecimal.valueOf(bits < 0 ? -digits : digits, scale);
    }
}
